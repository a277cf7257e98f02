using System.Text;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Repairs;
using Keva.Node.Backups.Files;
using Keva.Tests;

namespace Keva.Cluster.Tests.Order;

/// <summary>Clients write one key and then another, mostly in different parts. Nobody may see the second key without the first.</summary>
public sealed class CausalOrderTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    [Fact]
    public async Task A_cluster_repaired_from_one_survivor_keeps_one_order_and_refuses_old_watch_revisions()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var survivor = cluster.Nodes[0];
        await survivor.DoAsync("spread", "pair/", "--parts", "2", "--yes");
        var before = (await survivor.Client.SetAsync("pair/before", "x")).Revision;
        await survivor.DoAsync("kv", "list", "pair/");
        await Task.WhenAll(cluster.Running.Select(node => node.KillAsync()));

        await new[] { survivor }.RepairAsync();

        Assert.Equal("compacted", (await survivor.Client.SendAsync(HttpMethod.Get, $"/v1/storage/watch?prefix=pair/&since={before}")).Code);
        await using var watcher = await RawHttpWatcher.FromNowAsync([survivor], "pair/");
        await using var writers = new PairWriters([survivor], writers: 2, Pause);
        await writers.WaitForAsync(more: 20);
        await CheckListAndBackupAsync(cluster, survivor);
        await StopAndCheckWatchAsync(writers, watcher);
    }

    private static async Task StopAndCheckWatchAsync(PairWriters writers, RawHttpWatcher watcher)
    {
        await writers.StopAndAssertOrderAsync();
        await Eventually.BecomesTrueAsync(() => !writers.Acknowledged.Except(watcher.Received).Any(), "the watch has all pairs");
        var heard = watcher.Received;
        Assert.Equal(heard.Distinct().OrderBy(change => change.Revision), heard);
    }

    private static async Task CheckListAndBackupAsync(ClusterUnderTest cluster, NodeUnderTest node)
    {
        await using var client = new KevaClient(node.Url);
        PairWriters.AssertNoSecondAlone([.. await client.ListAsync("pair/1/").Select(key => key.Key).ToArrayAsync()]);

        var path = Path.Combine(cluster.DirectoryPath, "pairs.backup");
        await node.DoAsync("backup", path);
        var saved = new HashSet<string>(StringComparer.Ordinal);
        await using (var file = File.OpenRead(path))
        {
            using var reader = new BackupReader(file, path);
            await reader.BeginAsync(CancellationToken.None);
            while (await reader.ReadAsync(CancellationToken.None) is { } records)
            {
                foreach (var record in records)
                {
                    saved.Add(Encoding.UTF8.GetString(record.Key));
                }
            }
        }

        File.Delete(path);
        Assert.NotEmpty(saved);
        PairWriters.AssertNoSecondAlone(saved);
    }

    /// <summary>A backup slows down on a busy machine. Beside other tests at full size, it would miss its deadline.</summary>
    [Collection(nameof(WholeMachine))]
    public sealed class AtFullSize(ITestOutputHelper output)
    {
        [Fact]
        [Trait(Tier.Name, Tier.Search)]
        public async Task Readers_never_see_a_write_without_its_predecessor_while_nodes_restart()
        {
            await using var cluster = await ClusterUnderTest.StartAsync(output, size: 6, settings: ElectionTimeouts.Quick);
            await cluster.Nodes[0].SpreadAsync(parts: 4);
            await cluster.Nodes[0].WaitForEndOfMoveAsync();
            await using var watcher = await RawHttpWatcher.FromNowAsync(cluster.Nodes, "pair/");
            await using var writers = new PairWriters(cluster.Nodes, writers: 64, TimeSpan.Zero);
            for (var round = 0; writers.Count < 100_000; round++)
            {
                var node = cluster.Nodes[round % cluster.Nodes.Length];
                await writers.WaitForAsync(more: 8_000);
                await CheckListAndBackupAsync(cluster, node);
                await node.KillAsync();
                node.Start();
                await node.WaitUntilReadyAsync(SpaceSteps.MaxWait);
            }

            await StopAndCheckWatchAsync(writers, watcher);
        }
    }
}
