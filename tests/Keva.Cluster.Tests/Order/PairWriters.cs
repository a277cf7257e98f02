using System.Collections.Concurrent;
using System.Net.Sockets;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Order;

/// <summary>Each writer sets one key, and at once another one through another node. No key is written twice.</summary>
internal sealed class PairWriters : IAsyncDisposable
{
    private readonly ConcurrentQueue<((long Revision, string Key) First, (long Revision, string Key) Second)> pairs = new();
    private readonly Task running;
    private volatile bool isOver;

    public PairWriters(NodeUnderTest[] nodes, int writers, TimeSpan pause) =>
        running = Task.WhenAll(Enumerable.Range(0, writers).Select(writer => Task.Run(() => WriteAsync(nodes, writer, pause))));

    /// <summary>How many pairs were acknowledged.</summary>
    public int Count => pairs.Count;

    public IEnumerable<(long Revision, string Key)> Acknowledged => pairs.SelectMany(pair => new[] { pair.First, pair.Second });

    /// <summary>A writer sets the second key only after the first, so no moment of the store has the second key alone.</summary>
    public static void AssertNoSecondAlone(HashSet<string> keys) => Assert.DoesNotContain(
        keys, key => key.EndsWith("/second", StringComparison.Ordinal) && !keys.Contains(key[..^"second".Length] + "first"));

    public Task WaitForAsync(int more)
    {
        var wanted = Count + more;
        return Eventually.BecomesTrueAsync(() => Count >= wanted, $"{more} further pairs are written", SpaceSteps.MaxWait);
    }

    /// <summary>Watches, lists and backups go by revisions. So none of them can show the second key of a pair without the first.</summary>
    public async Task StopAndAssertOrderAsync()
    {
        await DisposeAsync();
        Assert.DoesNotContain(pairs, pair => pair.Second.Revision <= pair.First.Revision);
    }

    public async ValueTask DisposeAsync()
    {
        isOver = true;
        await running;
    }

    private static async Task<(long Revision, string Key)?> TrySetAsync(NodeUnderTest node, string key)
    {
        try
        {
            return await node.Client.SetAsync(key, "x") is { IsSuccess: true } answer ? (answer.Revision, key) : null;
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException or IOException or TaskCanceledException)
        {
            return null;
        }
    }

    private async Task WriteAsync(NodeUnderTest[] nodes, int writer, TimeSpan pause)
    {
        for (var number = writer; !isOver; number++)
        {
            if (await TrySetAsync(nodes[number % nodes.Length], $"pair/{writer}/{number}/first") is { } first
                && await TrySetAsync(nodes[(number + 1) % nodes.Length], $"pair/{writer}/{number}/second") is { } second)
            {
                pairs.Enqueue((first, second));
            }

            await Task.Delay(pause);
        }
    }
}
