using Grpc.Core;
using Keva.Cluster.Tests.Harness;
using static Keva.Cluster.Tests.Etcd.EtcdConnection;

namespace Keva.Cluster.Tests.Etcd;

public sealed class CompactionTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_new_store_starts_at_revision_1_and_compaction_does_not_raise_the_revision()
    {
        await using var cluster = await StartClusterAsync(output, size: 1);
        using var etcd = new EtcdConnection(cluster.Nodes[0].EtcdAddress);
        Assert.Equal(1, (await etcd.GetAsync("k")).Header.Revision);
        await etcd.PutAsync("k");

        await etcd.Keys.CompactAsync(new() { Revision = 2 });

        Assert.Equal(StatusCode.OutOfRange, (await RefusalOfAsync(etcd.GetAsync("k", revision: 1))).StatusCode);
        Assert.Equal(3, (await etcd.PutAsync("k")).Header.Revision);
    }

    [Fact]
    public async Task A_watch_from_the_compacted_revision_gets_previous_values_only_for_later_events()
    {
        await using var cluster = await StartClusterAsync(output, size: 1);
        using var etcd = new EtcdConnection(cluster.Nodes[0].EtcdAddress);
        await etcd.PutAsync("k", "1");
        var floor = (await etcd.PutAsync("k", "2")).Header.Revision;
        await etcd.Keys.CompactAsync(new() { Revision = floor });

        using var watch = await etcd.WatchAsync("k", start: floor, previous: true);

        var events = await watch.EventsThroughAsync((await etcd.PutAsync("k", "3")).Header.Revision);
        Assert.Equal([null, "2"], events.Select(change => change.PrevKv?.Value.ToStringUtf8()));
    }

    [Fact]
    public async Task Compaction_and_health_keys_stay_accessible_after_all_keys_are_spread()
    {
        await using var cluster = await StartClusterAsync(output, size: 1);
        using var etcd = new EtcdConnection(cluster.Nodes[0].EtcdAddress);

        await cluster.Nodes[0].DoAsync("spread", "--keep", "/registry/", "--parts", "2", "--force", "--yes");

        Assert.Empty((await etcd.GetAsync("health")).Kvs);
        using var watch = await etcd.WatchAsync("compact_rev_key");
        var revision = (await etcd.PutAsync("compact_rev_key")).Header.Revision;
        Assert.Single(await watch.EventsThroughAsync(revision));
        await etcd.Keys.CompactAsync(new() { Revision = revision });
        Assert.Equal(StatusCode.InvalidArgument, (await RefusalOfAsync(etcd.GetAsync("other"))).StatusCode);
    }
}
