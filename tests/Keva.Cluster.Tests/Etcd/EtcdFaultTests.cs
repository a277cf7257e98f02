using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Etcdserverpb;
using Grpc.Core;
using Keva.Cluster.Tests.Harness;
using Keva.Linearizability;
using Keva.Tests;
using static Keva.Cluster.Tests.Etcd.EtcdConnection;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>etcd's clients on a cluster's bad days.</summary>
public sealed class EtcdFaultTests(ITestOutputHelper output)
{
    private static readonly TimeSpan CallInterval = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentQueue<Operation> history = new();
    private long lastValue;

    [Fact]
    public async Task Leader_crashes_preserve_linearizability_and_lose_no_lease_or_watch_event()
    {
        await using var cluster = await StartClusterAsync(output, size: 3, ElectionTimeouts.Quick);
        using var first = new EtcdConnection(cluster.Nodes[0].EtcdAddress);
        var start = (await first.PutAsync("held", lease: await first.GrantAsync())).Header.Revision;
        using var stop = new CancellationTokenSource(10 * Eventually.Deadline);
        var clients = Task.WhenAll(Enumerable.Range(0, 6).Select(client => WorkAsync(client, cluster.Nodes[client % 3], stop.Token)));
        var watching = WatchUntilLastKeyAsync([await cluster.LeaderAsync(), .. cluster.Nodes], start, stop.Token);

        for (var round = 0; round < 3; round++)
        {
            await WaitForWritesAsync();
            var leader = await cluster.LeaderAsync();
            await leader.KillAsync();
            await WaitForWritesAsync();
            leader.Start();
            await WaitUntilHealthyAsync(leader.EtcdAddress);
        }

        await Eventually.BecomesTrueAsync(async () => (await cluster.Nodes[0].Client.SetAsync("last", "")).IsSuccess, "a write is taken");
        var events = await watching;
        await stop.CancelAsync();
        await clients;
        var check = LinearizabilityChecker.Check(history);
        Assert.True(check.Verdict == Verdict.Ok, check.ToString());
        Assert.Equal(events.Distinct().Order(), events);
        Assert.Empty(history.Where(one => one.StoreRevision < events[^1]).Select(one => one.StoreRevision!.Value).Except(events));
        Assert.Single((await first.GetAsync("held")).Kvs);

        // Without a majority, a stream that requires a leader ends, and old data can still be read.
        using var demanding = new EtcdConnection(cluster.Nodes[0].EtcdAddress, ("hasleader", "true"));
        using var watch = await demanding.WatchAsync("held");
        cluster.Nodes[1].Pause();
        cluster.Nodes[2].Pause();
        Assert.Equal("etcdserver: no leader", (await RefusalOfAsync(watch.NextAsync())).Detail);
        Assert.Single((await first.Keys.RangeAsync(new() { Key = Bytes("held"), Serializable = true })).Kvs);
        using var probes = new NodeClient($"http://{cluster.Nodes[0].EtcdAddress}");
        Assert.False((await probes.SendAsync(HttpMethod.Get, "/health?serializable=false")).IsSuccess);
        Assert.True((await probes.SendAsync(HttpMethod.Get, "/health?exclude=NOSPACE&serializable=true")).IsSuccess);
    }

    [Fact]
    public async Task A_small_node_enforces_its_size_limits_and_a_range_deletion_survives_a_restart()
    {
        await using var cluster = await StartSmallNodeAsync();
        var node = cluster.Nodes[0];
        using var etcd = new EtcdConnection(node.EtcdAddress);
        var (start, count) = ((await etcd.PutAsync("k")).Header.Revision, 0);
        async Task FillAsync()
        {
            for (; count < 1000; count++)
            {
                await etcd.PutAsync(FormattableString.Invariant($"k{count:000}"), new string('x', 64 * 1024));
            }
        }

        Assert.Equal("etcdserver: mvcc: database space exceeded", (await RefusalOfAsync(FillAsync())).Detail);
        Assert.Equal("etcdserver: request is too large", (await RefusalOfAsync(etcd.PutAsync("k", new string('x', 2 << 20)))).Detail);
        Assert.Equal(StatusCode.OutOfRange, (await RefusalOfAsync(etcd.GetAsync("k", "l", start))).StatusCode);
        Assert.Equal(count, (await etcd.GetAsync("k0", "l")).Kvs.Count(entry => entry.Value.Length == 64 * 1024));
        Assert.Equal(StatusCode.ResourceExhausted, (await RefusalOfAsync(etcd.DeleteAsync("k", "l", previous: true))).StatusCode);
        Assert.Equal(100, (await etcd.GetAsync("k000", "k100")).Kvs.Count);
        await etcd.PutAsync("lock", lease: await etcd.GrantAsync());

        // The node does not keep so many previous values of one revision, so a watch that needs them must not get the revision.
        using var watch = await etcd.WatchAsync("k", "l", previous: true);
        var deletion = await etcd.DeleteAsync("k007", "k407");
        Assert.Equal((400, deletion.Header.Revision + 1), (deletion.Deleted, (await watch.NextAsync()).CompactRevision));
        await etcd.PutAsync("k100", new string('x', 64 * 1024));
        await node.DoAsync("backup", Path.Combine(cluster.DirectoryPath, "writes-a-checkpoint"));
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{node.EtcdAddress}/v3/watch");
        request.Content = new StringContent("""{"create_request":{"key":"YQ=="}}""");
        using var stream = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(0, (await node.StopAsync()).ExitCode);
        Assert.Matches("etcdserver: server stopped.*\"http_status\":\"Service Unavailable\"", await stream.Content.ReadAsStringAsync());
        node.Start();
        await WaitUntilHealthyAsync(node.EtcdAddress);
        Assert.Equal(count - 399, (await etcd.DeleteAsync("k0", "l")).Deleted);
    }

    [Fact]
    public async Task Stalled_watchers_do_not_block_a_large_value_for_an_active_watcher()
    {
        await using var cluster = await StartSmallNodeAsync();
        using var idle = new EtcdConnection(cluster.Nodes[0].EtcdAddress);
        using var etcd = new EtcdConnection(cluster.Nodes[0].EtcdAddress);
        var stalled = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => idle.WatchAsync("k")));
        var revision = (await etcd.PutAsync("k", new string('x', 1_000_000))).Header.Revision;

        using var watch = await etcd.WatchAsync("k", start: revision);

        Assert.Equal(1_000_000, Assert.Single(await watch.EventsThroughAsync(revision)).Kv.Value.Length);
        Array.ForEach(stalled, one => one.Dispose());
    }

    [Fact]
    [Trait(Tier.Name, Tier.Release)]
    public async Task A_small_node_serves_waiting_campaigns_whose_values_together_exceed_its_heap()
    {
        await using var cluster = await StartSmallNodeAsync();
        using var etcd = new EtcdConnection(cluster.Nodes[0].EtcdAddress);
        var election = new V3Electionpb.Election.ElectionClient(etcd.Calls);
        var value = Bytes(new string('x', 1_000_000));
        var lease = await etcd.GrantAsync();
        await etcd.PutAsync("vote/leader");
        using var claims = await etcd.WatchAsync("vote/", "vote0");
        var campaigns = new List<Task<V3Electionpb.CampaignResponse>>();

        while (campaigns.Count < 400)
        {
            campaigns.Add(election.CampaignAsync(new() { Name = Bytes("vote"), Lease = lease, Value = value }).ResponseAsync);
            await await Task.WhenAny(claims.NextAsync(), campaigns[^1]);
        }

        await etcd.DeleteAsync("vote/leader");
        Assert.All(await Task.WhenAll(campaigns).WaitAsync(Eventually.Deadline), won => Assert.Equal(lease, won.Leader.Lease));
    }

    /// <summary>Returns the revisions of all events. Like etcd's clients, it resumes at another node after an error.</summary>
    private static async Task<List<long>> WatchUntilLastKeyAsync(NodeUnderTest[] nodes, long start, CancellationToken stop)
    {
        List<long> revisions = [start];
        using var pace = new PeriodicTimer(CallInterval);
        for (var attempt = 0; ; attempt++)
        {
            await pace.WaitForNextTickAsync(stop);
            using var etcd = new EtcdConnection(nodes[attempt % nodes.Length].EtcdAddress);
            try
            {
                using var watch = await etcd.WatchAsync("k", "m", revisions[^1] + 1);
                while (await watch.EventsThroughAsync(0) is var events)
                {
                    revisions.AddRange(events.Select(change => change.Kv.ModRevision));
                    if (events.Exists(change => change.Kv.Key == Bytes("last")))
                    {
                        return revisions;
                    }
                }
            }
            catch (RpcException)
            {
                // The node was killed.
            }
        }
    }

    // The heap has 384 MiB.
    private Task<ClusterUnderTest> StartSmallNodeAsync() =>
        StartClusterAsync(output, size: 1, ["store.max-bytes=32MiB"], new() { ["DOTNET_GCHeapHardLimit"] = "0x18000000" });

    private Task WaitForWritesAsync()
    {
        var since = Stopwatch.GetTimestamp();
        return Eventually.BecomesTrueAsync(
            () => history.Count(one => one is { IsWrite: true, IsOutcomeKnown: true } && one.Invoked > since) >= 50, "the clients write");
    }

    private async Task WorkAsync(int client, NodeUnderTest node, CancellationToken stop)
    {
        var random = new Random(client);
        using var etcd = new EtcdConnection(node.EtcdAddress);
        using var pace = new PeriodicTimer(CallInterval);
        while (await pace.WaitForNextTickAsync(CancellationToken.None) && !stop.IsCancellationRequested)
        {
            var (key, began) = (random.Next(2) == 0 ? "k1" : "k2", Stopwatch.GetTimestamp());
            Operation? write = null;
            try
            {
                var found = (await etcd.GetAsync(key)).Kvs.Select(one => (long?)long.Parse(one.Value.Span, CultureInfo.InvariantCulture));
                history.Enqueue(Operation.Read(client, key, found.SingleOrDefault(), began, Stopwatch.GetTimestamp()));
                var value = Interlocked.Increment(ref lastValue);
                write = Operation.Set(client, key, value, Stopwatch.GetTimestamp(), completed: null);
                var put = new PutRequest { Key = Bytes(key), Value = Bytes(FormattableString.Invariant($"{value}")), PrevKv = client < 3 };
                var header = (await etcd.Keys.PutAsync(put, cancellationToken: CancellationToken.None)).Header;
                history.Enqueue(write with { Completed = Stopwatch.GetTimestamp(), StoreRevision = header.Revision });
            }
            catch (RpcException) when (write is not null)
            {
                history.Enqueue(write);
            }
            catch (RpcException)
            {
                // A failed read has no effect.
            }
        }
    }
}
