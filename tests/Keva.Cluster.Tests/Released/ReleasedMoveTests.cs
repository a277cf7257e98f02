using System.Text;
using Etcdserverpb;
using Grpc.Core;
using Keva.Cluster.Tests.Etcd;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>The current build continues the move in which each release was killed.</summary>
public sealed class ReleasedMoveTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory data = new();

    /// <summary>The releases that could move keys, and the one that is being made.</summary>
    public static TheoryData<string> All => Releases.NamesWith(ReleasedMove.FileName);

    public void Dispose() => data.Dispose();

    [Theory]
    [MemberData(nameof(All))]
    public async Task A_cluster_finishes_a_move_begun_by_an_older_release_without_losing_data(string release)
    {
        var archive = await Releases.ArchiveAsync(release, ReleasedMove.FileName, path => ReleasedMove.CreateArchiveAsync(output, path));
        var acknowledged = await ReleasedMove.UnpackAsync(archive, data.Path);
        await using var cluster = new ClusterUnderTest(output, settings: ElectionTimeouts.Quick, directoryOf: data.Sub);
        var node = cluster.Nodes[0];
        node.EtcdAddress = EtcdConnection.NewAddress();
        await OneNodeMissing.StartAsync(
            cluster,
            cluster.Nodes[^1],
            () => ExpectedKey.AssertAllAsync(node, acknowledged.Keys, key => OneNodeMissing.ReadAsync(node, key)));
        await EtcdConnection.WaitUntilHealthyAsync(node.EtcdAddress);
        await node.WaitForWholeSpacesAsync();
        await ReleasedMove.WaitForObstacleAsync(node);
        await AssertAllIsThereAsync(node, acknowledged.Keys);

        using var etcd = new EtcdConnection(node.EtcdAddress);
        if (acknowledged.Compacted > 0)
        {
            var again = etcd.Keys.CompactAsync(new CompactionRequest { Revision = acknowledged.Compacted });
            Assert.Equal(StatusCode.OutOfRange, (await EtcdConnection.RefusalOfAsync(again)).StatusCode);
        }

        var lease = await etcd.Leases.LeaseTimeToLiveAsync(new LeaseTimeToLiveRequest { ID = acknowledged.Lease, Keys = true });
        Assert.Equal((ReleasedMove.LeaseSeconds, ReleasedMove.LeasedKey), (lease.GrantedTTL, Assert.Single(lease.Keys).ToStringUtf8()));
        await etcd.Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = acknowledged.Obstacle });
        await node.WaitForEndOfMoveAsync();

        await Task.WhenAll(cluster.Nodes.Select(each => AssertAllIsThereAsync(each, acknowledged.Keys)));
        Assert.Equal(
            ["bulk/ parts", "order/ parts /", "restored/ space", "user/ parts", "user/admin/ main"], await RulesAsync(node));
        foreach (var counter in ReleasedMove.Counters)
        {
            Assert.Equal("4", Encoding.ASCII.GetString((await ReleasedMove.IncrementAsync(node, counter)).Value!));
        }

        await etcd.Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = acknowledged.Lease });
        Assert.Empty((await etcd.GetAsync(ReleasedMove.LeasedKey)).Kvs);

        // The backup is from the middle of the move.
        var restore = await KevaProcess.RunAsync(
            "restore", data.Sub(ReleasedData.BackupName), "--working-directory", data.Sub("restored"), "--node-identity", "host1");
        Assert.True(restore.ExitCode == 0, restore.Errors);
        await using var restored = await ClusterUnderTest.StartAsync(output, size: 1, directoryOf: _ => data.Sub("restored"));
        await restored.Nodes[0].WriteToAllAsync(["restored/"]);
        await AssertAllIsThereAsync(restored.Nodes[0], acknowledged.KeysInBackup);
    }

    private static Task AssertAllIsThereAsync(NodeUnderTest node, IEnumerable<ExpectedKey> keys) =>
        ExpectedKey.AssertAllAsync(node, keys, key => node.Client.GetAsync(key));

    private static async Task<IEnumerable<string>> RulesAsync(NodeUnderTest node) =>
        from rule in (await node.Client.SendAsync(HttpMethod.Get, "/v1/spread")).Json.GetProperty("rules").EnumerateArray()
        let together = rule.TryGetProperty("together", out var delimiter) ? $" {delimiter}" : ""
        select $"{rule.GetProperty("prefix")} {rule.GetProperty("home")}{together}";
}
