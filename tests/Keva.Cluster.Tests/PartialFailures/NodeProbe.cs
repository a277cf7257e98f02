using System.Collections.Concurrent;
using System.Diagnostics;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Order;
using Keva.Tests;

namespace Keva.Cluster.Tests.PartialFailures;

/// <summary>
/// Finds out when one node serves. A round writes a new key to each group, lists all groups, and waits until the node's watch shows the
/// keys. Rounds begin at a fixed rate, so a request that was lost in a fault does not hide that the node serves again.
/// </summary>
internal sealed class NodeProbe : IAsyncDisposable
{
    public const string Prefix = "story/";
    public const string SpreadPrefix = Prefix + "spread/";

    // One stem for the main group, and one for each of three parts.
    private static readonly string[] Stems = [Prefix + "main/", SpreadPrefix + "a/", SpreadPrefix + "c/", SpreadPrefix + "g/"];
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly byte[] LargerThanPacket = new byte[1_600];

    // Each open round needs a connection. On a busy machine, the TLS handshakes of more rounds would delay all rounds further.
    private static readonly int MaxOpenRounds = TimeLimit.AreEnforced ? 8 : 1;

    private readonly NodeUnderTest node;
    private readonly Stopwatch clock;
    private readonly CancellationTokenSource stop = new();
    private readonly ConcurrentQueue<(TimeSpan Began, TimeSpan Ended)> served = new();
    private readonly ConcurrentQueue<(long Revision, string Key)> acknowledged = new();
    private readonly Task running;

    public NodeProbe(NodeUnderTest node, RawHttpWatcher watch, Stopwatch clock)
    {
        (this.node, Watch, this.clock) = (node, watch, clock);
        running = Task.Run(RunAsync);
    }

    public RawHttpWatcher Watch { get; }

    public IEnumerable<(long Revision, string Key)> Acknowledged => acknowledged;

    public string? LastFailure { get; private set; }

    public bool HasServedSince(TimeSpan moment) => served.Any(round => round.Began >= moment);

    /// <summary>The longest time in which no round has succeeded.</summary>
    public TimeSpan LongestPauseSince(TimeSpan moment)
    {
        TimeSpan[] ends = [moment, .. served.Select(round => round.Ended).Where(end => end > moment).Order(), clock.Elapsed];
        return ends.Zip(ends.Skip(1), (earlier, later) => later - earlier).Max();
    }

    public async Task StopRoundsAsync()
    {
        await stop.CancelAsync();
        await running;
    }

    public async ValueTask DisposeAsync()
    {
        await StopRoundsAsync();
        await Watch.DisposeAsync();
        stop.Dispose();
    }

    private async Task RunAsync()
    {
        var rounds = new List<Task>();
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync() && !stop.IsCancellationRequested)
        {
            if (rounds.Count(round => !round.IsCompleted) < MaxOpenRounds)
            {
                rounds.Add(TryRoundAsync(rounds.Count));
            }
        }

        await Task.WhenAll(rounds);
    }

    private async Task TryRoundAsync(int round)
    {
        var began = clock.Elapsed;
        try
        {
            var highest = 0L;
            foreach (var (index, stem) in Stems.Index())
            {
                // Only one value is large, so that the history outlasts a watch's longest interruption.
                var value = index == round % Stems.Length ? LargerThanPacket : [];
                highest = Math.Max(highest, await WriteAsync(FormattableString.Invariant($"{stem}{node.Name}-{round}"), value));
            }

            await SendAsync(HttpMethod.Get, $"/v1/storage/keys?limit=1&prefix={Prefix}");
            await Eventually.BecomesTrueAsync(
                () => Watch.LastRevision >= highest || stop.IsCancellationRequested, "the watch shows the writes");
            served.Enqueue((began, clock.Elapsed));
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException or TimeoutException)
        {
            LastFailure = exception.Message;
        }
    }

    private async Task<long> WriteAsync(string key, byte[] value)
    {
        var revision = (await SendAsync(HttpMethod.Put, NodeClient.PathOf(key), value)).Revision;
        acknowledged.Enqueue((revision, key));
        return revision;
    }

    private async Task<Answer> SendAsync(HttpMethod method, string path, byte[]? body = null)
    {
        var answer = await node.Client.SendAsync(method, path, body);
        return answer.IsSuccess ? answer : throw new HttpRequestException($"{method} {path}: {answer}");
    }
}
