using Etcdserverpb;
using Grpc.Core;
using Keva.Client;
using Keva.Cluster.Tests.Etcd;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Transactions;

namespace Keva.Cluster.Tests.Released;

/// <summary>The current build ends the transactions over several Raft groups in which each release was killed.</summary>
public sealed class ReleasedRoundsTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory data = new();

    public static TheoryData<string> All => Releases.NamesWith(ReleasedRounds.FileName);

    public void Dispose() => data.Dispose();

    [Theory]
    [MemberData(nameof(All))]
    public async Task Each_transaction_of_a_killed_release_is_applied_wholly_or_not_at_all(string release)
    {
        var archive = await Releases.ArchiveAsync(
            release, ReleasedRounds.FileName, path => ReleasedRounds.CreateArchiveAsync(output, path));
        var acknowledged = await ReleasedRounds.UnpackAsync(archive, data.Path);
        await using var cluster = new ClusterUnderTest(output, directoryOf: data.Sub);
        var node = cluster.Nodes[0];
        node.EtcdAddress = EtcdConnection.NewAddress();
        await OneNodeMissing.StartAsync(cluster, cluster.Nodes[^1], () => AssertEqualCountersAsync(node, acknowledged.Counts));
        await EtcdConnection.WaitUntilHealthyAsync(node.EtcdAddress);
        await node.WaitForWholeSpacesAsync();
        await AssertCountersAsync(cluster, atLeast: acknowledged.Counts, acknowledged.Counts);

        using var etcd = new EtcdConnection(node.EtcdAddress);
        var again = etcd.Keys.CompactAsync(new CompactionRequest { Revision = acknowledged.Compacted });
        Assert.Equal(StatusCode.OutOfRange, (await EtcdConnection.RefusalOfAsync(again)).StatusCode);

        await using var keva = TransferLoad.Connect(node);
        Assert.Equal(ReleasedRounds.KeysPerPrefix, await keva.ListAsync(ReleasedRounds.SessionPrefix).CountAsync());
        Assert.True((await node.Client.SendAsync(HttpMethod.Delete, $"/v1/sessions/{acknowledged.Session}")).IsSuccess);
        Assert.Empty(await keva.ListAsync(ReleasedRounds.SessionPrefix).ToArrayAsync());

        var restore = await KevaProcess.RunAsync(
            "restore", data.Sub(ReleasedData.BackupName), "--working-directory", data.Sub("restored"), "--node-identity", "host1");
        Assert.True(restore.ExitCode == 0, restore.Errors);
        await using var restored = await ClusterUnderTest.StartAsync(output, size: 1, directoryOf: _ => data.Sub("restored"));
        await AssertCountersAsync(restored, atLeast: acknowledged.CountsBeforeBackup, acknowledged.Counts);
    }

    private static async Task AssertEqualCountersAsync(NodeUnderTest node, long[] acknowledged)
    {
        foreach (var (client, count) in acknowledged.Index())
        {
            var counters = await Task.WhenAll(ReleasedRounds.CountersOf(client).Select(key => OneNodeMissing.ReadAsync(node, key)));
            var applied = Assert.Single(counters.Select(counter => counter.Json.GetInt64()).Distinct());
            Assert.InRange(applied, count, count + 1);
        }
    }

    private static async Task AssertCountersAsync(ClusterUnderTest cluster, long[] atLeast, long[] acknowledged)
    {
        foreach (var (client, count) in acknowledged.Index())
        {
            // One more transaction proves that no key stays held.
            await using var keva = TransferLoad.Connect(cluster.Nodes[client % cluster.Nodes.Length]);
            await keva.TransactAsync(ReleasedRounds.TransactionOf(client));
            var counters = await Task.WhenAll(ReleasedRounds.CountersOf(client).Select(key => keva.GetJsonAsync<long>(key)));
            var applied = Assert.Single(counters.Select(counter => counter!.Value).Distinct()) - 1;

            // Each client had one transaction in flight.
            Assert.InRange(applied, atLeast[client], count + 1);
        }
    }
}
