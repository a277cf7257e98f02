using System.Diagnostics;
using Keva.Linearizability;

namespace Keva.Cluster.Tests.Harness.History;

/// <summary>
/// Clients that work on a few keys and record all operations. Some clients read, set and delete through any node. After a failure they
/// switch to another node and do not retry. Each node also has two read-only clients that never switch, one of which uses lease reads.
/// These readers catch a deposed leader that still believes it leads.
/// </summary>
internal sealed class RecordedClients : IAsyncDisposable
{
    private const int FinalReader = 0;
    private const int SingleWriter = -1;
    private const int BallastWriter = -2;
    private const int BallastBytes = 256 * 1024;
    private const int Writers = 8;
    private static readonly TimeSpan FailureBackoff = TimeSpan.FromMilliseconds(10);

    // Leaves CPU time for the nodes.
    private static readonly TimeSpan ReadInterval = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(25);

    private readonly string[] keys;
    private readonly TimeSpan timeout;
    private readonly CancellationTokenSource stop = new();
    private readonly Task clients;
    private readonly IReadOnlyList<NodeUnderTest> nodes;
    private long lastValue;

    /// <param name="nodes">The nodes that the clients use.</param>
    /// <param name="prefix">The prefix of their keys.</param>
    /// <param name="timeout">How long each client waits for an answer.</param>
    public RecordedClients(IReadOnlyList<NodeUnderTest> nodes, string prefix = "hot/", TimeSpan? timeout = null)
    {
        this.timeout = timeout ?? RecordedClient.UsualTimeout;
        this.nodes = nodes;
        keys = [.. Enumerable.Range(1, 4).Select(number => $"{prefix}{number}")];
        var number = 0;
        clients = Task.WhenAll(
        [
            .. Enumerable.Range(0, Writers).Select(_ => RunAsync(++number, WriteAndReadAsync)),
            .. nodes.Select(node => RunAsync(++number, (client, random) => ReadAsync(client, random, node, byLease: false))),
            .. nodes.Select(node => RunAsync(++number, (client, random) => ReadAsync(client, random, node, byLease: true))),
        ]);
    }

    public HistoryRecorder History { get; } = new();

    /// <summary>Waits until that many more writes are done. Throws if a client has failed.</summary>
    public async Task WaitForMoreAsync(int writes)
    {
        var wanted = History.WritesDone + writes;
        await Eventually.BecomesTrueAsync(() => History.WritesDone >= wanted || clients.IsCompleted, $"{writes} more writes are done");
        if (clients.IsCompleted)
        {
            await clients;
        }
    }

    /// <summary>The time from <paramref name="moment"/> to the end of the first successful write that began after it.</summary>
    public async Task<TimeSpan> GapAfterAsync(long moment)
    {
        Operation? first = null;
        await Eventually.BecomesTrueAsync(
            () =>
            {
                first = History.ToArray()
                    .FirstOrDefault(operation => operation is { IsWrite: true, IsOutcomeKnown: true } && operation.Invoked >= moment);
                return first is not null;
            },
            "a write is acknowledged again");
        return Stopwatch.GetElapsedTime(moment, first!.Completed!.Value);
    }

    /// <summary>The longest time from <paramref name="moment"/> on in which no write was acknowledged.</summary>
    public TimeSpan LongestGapSince(long moment)
    {
        var times = History.ToArray()
            .Where(operation => operation is { IsWrite: true, IsOutcomeKnown: true } && operation.Completed >= moment)
            .Select(operation => operation.Completed!.Value)
            .Prepend(moment)
            .Order()
            .ToArray();
        return times.Zip(times.Skip(1), (earlier, later) => Stopwatch.GetElapsedTime(earlier, later)).DefaultIfEmpty().Max();
    }

    public async Task StopAsync()
    {
        await stop.CancelAsync();
        await clients;
    }

    /// <summary>
    /// Reads every key through every node until all nodes agree. (An abandoned write may still take effect between two reads.) The history
    /// includes these reads.
    /// </summary>
    public async Task WaitForConvergenceAsync()
    {
        using var reader = new RecordedClient(FinalReader, History);
        foreach (var key in keys)
        {
            await Eventually.BecomesTrueAsync(
                async () =>
                {
                    var reads = new List<Operation?>();
                    foreach (var node in nodes)
                    {
                        reads.Add(await reader.ReadAsync(node, key));
                    }

                    return reads.TrueForAll(read =>
                        read is not null && read.Value == reads[0]!.Value && read.ModRevision == reads[0]!.ModRevision);
                },
                $"every node shows the same value of {key}");
        }
    }

    /// <summary>Asserts that a write through this node succeeds.</summary>
    public async Task AssertAcceptsWritesAsync(NodeUnderTest node)
    {
        using var writer = new RecordedClient(SingleWriter, History) { MaxWait = TimeSpan.FromSeconds(20) };
        Assert.NotNull(await writer.SetAsync(node, "single", Interlocked.Increment(ref lastValue)));
    }

    /// <summary>Writes large values to a separate key until the condition is true.</summary>
    public async Task WriteBallastUntilAsync(Func<Task<bool>> condition, string what)
    {
        using var writer = new RecordedClient(BallastWriter, History);
        var turn = 0;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await writer.SetAsync(nodes[turn++ % nodes.Count], "ballast", Interlocked.Increment(ref lastValue), BallastBytes);
                return await condition();
            },
            what);
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await clients.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
    }

    private Task RunAsync(int number, Func<RecordedClient, Random, Task> work) =>
        Task.Run(async () =>
        {
            using var client = new RecordedClient(number, History) { MaxWait = timeout };
            await work(client, new Random(number));
        });

    private async Task WriteAndReadAsync(RecordedClient client, Random random)
    {
        var node = AnyBut(null, random);
        while (!stop.IsCancellationRequested)
        {
            if (await AskAsync(client, random, node) is null && !stop.IsCancellationRequested)
            {
                await Task.Delay(FailureBackoff);
                node = AnyBut(node, random);
            }
            else
            {
                await Task.Delay(WriteInterval);
                node = random.Next(50) == 0 ? AnyBut(node, random) : node;
            }
        }
    }

    private NodeUnderTest AnyBut(NodeUnderTest? node, Random random)
    {
        var others = nodes.Where(other => other != node).ToArray();
        return others.Length > 0 ? others[random.Next(others.Length)] : nodes[0];
    }

    private async Task ReadAsync(RecordedClient client, Random random, NodeUnderTest node, bool byLease)
    {
        while (!stop.IsCancellationRequested)
        {
            await client.ReadAsync(node, keys[random.Next(keys.Length)], byLease, stop.Token);
            await Task.Delay(ReadInterval);
        }
    }

    private Task<Operation?> AskAsync(RecordedClient client, Random random, NodeUnderTest node)
    {
        var key = keys[random.Next(keys.Length)];
        return random.Next(20) switch
        {
            < 6 => client.ReadAsync(node, key, byLease: false, stop.Token),
            < 10 => client.ReadAsync(node, key, byLease: true, stop.Token),
            < 17 => client.SetAsync(node, key, Interlocked.Increment(ref lastValue), cancellation: stop.Token),
            _ => client.DeleteAsync(node, key, stop.Token),
        };
    }
}
