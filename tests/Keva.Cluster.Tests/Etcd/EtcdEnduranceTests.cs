using System.Diagnostics;
using Grpc.Core;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using static Keva.Cluster.Tests.Etcd.EtcdConnection;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>etcd's clients with many leases, and through restarts. The tests of the release tier have the full size.</summary>
public sealed class EtcdEnduranceTests(ITestOutputHelper output)
{
    private static readonly ParallelOptions Parallelism = new() { MaxDegreeOfParallelism = 256 };

    [Fact]
    public async Task After_a_restart_a_quiet_watch_resumes_and_a_compaction_still_holds()
    {
        await using var cluster = await StartClusterAsync(output, size: 1);
        var node = cluster.Nodes[0];
        using var etcd = new EtcdConnection(node.EtcdAddress);
        var old = (await etcd.PutAsync("quiet", "1")).Header.Revision;
        var known = (await etcd.PutAsync("quiet", "2")).Header.Revision;
        await etcd.Keys.CompactAsync(new() { Revision = known });
        await WriteAsync(etcd, mebibytes: 10);
        await node.DoAsync("backup", Path.Combine(cluster.DirectoryPath, "writes-a-checkpoint"));

        await node.KillAsync();
        node.Start();
        await WaitUntilHealthyAsync(node.EtcdAddress);

        using var watch = await etcd.WatchAsync("quiet", start: known + 1);
        Assert.Single(await watch.EventsThroughAsync((await etcd.PutAsync("quiet", "3")).Header.Revision));
        using var tooOld = await etcd.WatchAsync("quiet", start: old);
        Assert.Equal(known, (await tooOld.NextAsync()).CompactRevision);
    }

    [FactIfProgram("etcdctl")]
    [Trait(Tier.Name, Tier.Release)]
    public async Task Waiting_etcdctl_commands_survive_a_rolling_restart()
    {
        await using var cluster = await StartClusterAsync(output, size: 3);
        using var etcd = new EtcdConnection(cluster.Nodes[0].EtcdAddress);
        var lease = await etcd.GrantAsync();
        await etcd.PutAsync("lock/held", lease: lease);
        await etcd.PutAsync("vote/first", "first", lease);
        await etcd.PutAsync("vote/second", "second");
        var start = (await etcd.PutAsync("quiet", "before")).Header.Revision;
        var endpoints = $"--endpoints={string.Join(',', cluster.Nodes.Select(node => node.EtcdAddress))}";
        await using var locker = KevaProcess.Start([endpoints, "lock", "--ttl=60", "lock", "echo", "locked"], program: "etcdctl");
        await using var observer = KevaProcess.Start([endpoints, "elect", "--listen", "vote"], program: "etcdctl");
        await using var watcher = KevaProcess.Start([endpoints, "watch", "quiet", $"--rev={start}"], program: "etcdctl");
        await Eventually.BecomesTrueAsync(async () => (await etcd.GetAsync("lock/", "lock0")).Count == 2, "the second claim waits");
        await Task.WhenAll(PrintsAsync(observer, "first"), PrintsAsync(watcher, "before"));

        foreach (var node in cluster.Nodes)
        {
            await WriteAsync(etcd, mebibytes: 70);
            await node.StopAsync();
            node.Start();
            await Task.WhenAll(cluster.Nodes.Select(one => WaitUntilHealthyAsync(one.EtcdAddress)));
        }

        await etcd.Leases.LeaseRevokeAsync(new() { ID = lease });
        await etcd.PutAsync("quiet", "after");
        await Task.WhenAll(PrintsAsync(locker, "locked"), PrintsAsync(observer, "second"), PrintsAsync(watcher, "after"));
    }

    [Fact]
    public async Task Leases_beyond_ten_thousand_are_granted_and_renewed_until_the_store_is_full()
    {
        await using var cluster = await StartClusterAsync(output, size: 1, ["store.max-bytes=16MiB"]);
        using var etcd = new EtcdConnection(cluster.Nodes[0].EtcdAddress);

        var leases = await GrantAsync(etcd, count: 10_500, seconds: 3600);

        Assert.All(await etcd.RenewAsync(leases), seconds => Assert.Equal(3600, seconds));
        await RefusalOfAsync(WriteAsync(etcd, mebibytes: 20, keys: 20));
        var refusal = await RefusalOfAsync(GrantAsync(etcd, count: 20_000, seconds: 3600));
        Assert.Equal("etcdserver: mvcc: database space exceeded", refusal.Detail);
    }

    // All leases must be granted before the first one expires, so the test needs the whole machine.
    [Fact]
    [Trait(Tier.Name, Tier.Search)]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task One_stream_keeps_ten_thousand_short_leases_for_two_minutes_through_a_change_of_leader()
    {
        await using var cluster = await StartClusterAsync(output, size: 3, ElectionTimeouts.Quick);
        var leader = await cluster.LeaderAsync();
        using var etcd = new EtcdConnection(cluster.Nodes.First(node => node != leader).EtcdAddress);
        var leases = await GrantAsync(etcd, count: 10_000, seconds: 10);
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(3));

        for (var round = 0; round < 40; round++, await pace.WaitForNextTickAsync())
        {
            var renewal = etcd.RenewAsync(leases);
            await (round == 20 ? leader.KillAsync() : Task.CompletedTask);
            try
            {
                Assert.All(await renewal, seconds => Assert.Equal(10, seconds));
            }
            catch (RpcException refusal) when (round == 20 && refusal.StatusCode == StatusCode.Unavailable)
            {
                // A client opens a new stream.
            }
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Search)]
    public async Task The_cluster_serves_writes_while_200000_leases_are_granted_and_expire()
    {
        await using var cluster = await StartClusterAsync(output, size: 3);
        using var etcd = new EtcdConnection(cluster.Nodes[0].EtcdAddress);
        using var other = new EtcdConnection(cluster.Nodes[1].EtcdAddress);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        var granting = Parallel.ForAsync(
            0, 200_000, Parallelism, async (i, _) => await etcd.PutAsync($"leased/{i}", lease: await etcd.GrantAsync(seconds: 45)));
        var slowest = TimeSpan.Zero;
        var max = 0L;
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(10));

        for (var left = 0L; !granting.IsCompleted || left > 0; await pace.WaitForNextTickAsync(deadline.Token))
        {
            var began = Stopwatch.GetTimestamp();
            await other.PutAsync("other");
            slowest = TimeSpan.FromTicks(Math.Max(slowest.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
            left = (await other.Keys.RangeAsync(new() { Key = Bytes("leased/"), RangeEnd = Bytes("m"), CountOnly = true })).Count;
            max = Math.Max(max, left);
        }

        await granting;
        output.WriteLine($"{max} leases at once; the slowest other write took {slowest.TotalMilliseconds:0} ms");
        Assert.InRange(max, 10_001, 200_000);
    }

    private static Task PrintsAsync(KevaProcess client, string text) =>
        Eventually.BecomesTrueAsync(() => client.Output.Contains(text, StringComparison.Ordinal), $"etcdctl prints '{text}'");

    private static async Task<long[]> GrantAsync(EtcdConnection etcd, int count, long seconds)
    {
        var leases = new long[count];
        await Parallel.ForAsync(0, count, Parallelism, async (i, _) => leases[i] = await etcd.GrantAsync(seconds));
        return leases;
    }

    private static async Task WriteAsync(EtcdConnection etcd, int mebibytes, int keys = 1)
    {
        for (var i = 0; i < mebibytes; i++)
        {
            await etcd.PutAsync($"busy/{i % keys}", new string('x', 1 << 20));
        }
    }
}
