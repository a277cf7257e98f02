using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Clients;

/// <summary>An application with the .NET client, while each node of its cluster is killed in turn.</summary>
[Trait(Tier.Name, Tier.Timed)]
public sealed class ClientFailoverTests(ITestOutputHelper output)
{
    private static readonly TimeSpan MaxCall = TimeLimit.OfSeconds(6);
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task Clients_keep_their_lock_and_write_exactly_once_while_each_node_is_killed_in_turn()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var addresses = string.Join(',', cluster.Nodes.Select(node => node.Url));
        await using var first = new KevaClient(addresses);
        await using var second = new KevaClient(addresses);
        await using var held = await first.AcquireLockAsync("all the time");
        var since = await first.SetAsync("count", "0");
        using var stop = new CancellationTokenSource();
        using var stopWatching = new CancellationTokenSource();
        var values = new ConcurrentQueue<int>();
        var watched = WatchAsync(second, since, values, stopWatching.Token);
        var counts = new[] { first, second }.Select(keva => CountAsync(keva, stop.Token)).ToArray();

        foreach (var node in cluster.Nodes)
        {
            await node.KillAsync();
            await Task.Delay(Outage);
            node.Start();
            await node.WaitUntilReadyAsync();
        }

        await Eventually.BecomesTrueAsync(() => watched.IsCompleted || values.Count >= 100, "the clients have counted to 100");
        Assert.False(held.LostToken.IsCancellationRequested);
        Assert.Null(await second.TryAcquireLockAsync("all the time"));
        await stop.CancelAsync();
        var counted = await Task.WhenAll(counts);
        var last = counted.Sum(count => count.Successes);
        Assert.Equal(last.ToString(CultureInfo.InvariantCulture), (await first.GetAsync("count"))?.Text);
        Assert.InRange(last, 100, int.MaxValue);
        Assert.All(counted, count => Assert.True(count.Longest < MaxCall, $"a call took {count.Longest.TotalSeconds:f1} s"));

        // The watch saw every written number once and in order.
        await Eventually.BecomesTrueAsync(() => watched.IsCompleted || values.Count >= last, "the watch has seen the last number");
        await stopWatching.CancelAsync();
        await watched;
        Assert.Equal(Enumerable.Range(1, last), values);
        output.WriteLine($"counted to {last}, the longest call took {counted.Max(count => count.Longest).TotalMilliseconds:f0} ms");
    }

    private static async Task<(int Successes, TimeSpan Longest)> CountAsync(KevaClient keva, CancellationToken stop)
    {
        var (successes, longest) = (0, TimeSpan.Zero);
        while (!stop.IsCancellationRequested)
        {
            var began = Stopwatch.GetTimestamp();
            var read = (await keva.GetAsync("count", CancellationToken.None))!;
            var next = int.Parse(read.Text, CultureInfo.InvariantCulture) + 1;
            successes += await keva.TrySetAsync(
                "count", next.ToString(CultureInfo.InvariantCulture), read.Revision, cancellationToken: CancellationToken.None) is null
                ? 0
                : 1;
            var took = Stopwatch.GetElapsedTime(began);
            longest = took > longest ? took : longest;
        }

        return (successes, longest);
    }

    private static async Task WatchAsync(KevaClient keva, long since, ConcurrentQueue<int> values, CancellationToken stop)
    {
        try
        {
            await foreach (var change in keva.WatchAsync("count", since, stop))
            {
                values.Enqueue(int.Parse(change.Text, CultureInfo.InvariantCulture));
            }
        }
        catch (OperationCanceledException)
        {
            // The test is over.
        }
    }
}
