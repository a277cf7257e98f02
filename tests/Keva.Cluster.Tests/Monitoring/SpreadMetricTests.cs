using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Harness;
using Keva.Tests.Node.Telemetry;

namespace Keva.Cluster.Tests.Monitoring;

/// <summary>The metrics on which the alerts rest also see what happens only in parts.</summary>
public sealed class SpreadMetricTests(ITestOutputHelper output)
{
    private const int Keys = 200;
    private const int ValueBytes = 4096;
    private const int Refusals = 5;

    [Fact]
    public async Task The_metrics_of_a_node_include_its_parts()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            output, settings: ["store.max-bytes=1MiB", "journal.checkpoint-interval=300ms"]);
        var node = cluster.Nodes[0];
        await node.DoAsync("spread", "bulk/", "--parts", "3", "--yes");
        await BulkLoad.RunAsync([node.UserPort], connections: 4, Keys, FullStoreSteps.ValueOf(ValueBytes));
        var before = await ScrapeAsync(node);

        for (var i = 0; i < Refusals; i++)
        {
            Assert.Equal("store_full", (await node.Client.SetAsync($"bulk/large{i}", FullStoreSteps.ValueOf(100 * ValueBytes))).Code);
            Assert.True((await node.Client.GetAsync(BulkLoad.KeyOf(i))).IsSuccess);
        }

        var after = await ScrapeAsync(node);
        const string Waits = "keva_server_read_index_duration_seconds";
        Assert.Equal(Keys, after["keva_store_keys"].Value());
        Assert.Equal(Refusals, after["keva_server_proposals_failed_total"].Value(("reason", "store_full")));
        Assert.True(after[Waits].Count() >= before[Waits].Count() + Refusals);
        Assert.True(after["keva_space_leader_changes_seen_total"].Value(("space", "part:0")) >= 1);
        Assert.InRange(after["keva_space_apply_lag_entries"].Value(("space", "part:0")), 0, Keys);
        await Eventually.BecomesTrueAsync(
            async () => await node.MetricAsync("keva_disk_checkpoint_keys_written_total") >= Keys, "the parts' checkpoints count");
        var scrapes = await Task.WhenAll(cluster.Nodes.Select(ScrapeAsync));
        Assert.Contains(scrapes, scrape => scrape.ContainsKey("keva_space_peer_lag_entries"));
    }

    [Fact]
    public async Task Failed_lists_and_read_only_transactions_on_spread_keys_count_as_failed_reads()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var node = cluster.Nodes[0];
        await node.DoAsync("spread", "bulk/", "--parts", "3", "--yes");
        await Task.WhenAll(cluster.AllBut(node).Select(other => other.KillAsync()));
        var before = await ScrapeAsync(node);

        var transaction = """{"then":[{"cmd":"get","key":"bulk/a"}]}"""u8.ToArray();
        var answers = await Task.WhenAll(
            node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys?prefix=bulk/"),
            node.Client.SendAsync(HttpMethod.Post, "/v1/storage/txn", transaction));

        var after = await ScrapeAsync(node);
        Assert.All(answers, answer => Assert.False(answer.IsSuccess));
        Assert.True(Growth("keva_server_reads_failed_total") >= 2);

        double Growth(string name) => (after.GetValueOrDefault(name)?.Value() ?? 0) - (before.GetValueOrDefault(name)?.Value() ?? 0);
    }

    [Fact]
    public async Task Each_watch_counts_once_and_only_on_the_node_of_its_client()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4);
        await cluster.CreateSpacesAsync("app/space/");
        var node = cluster.AllBut(await cluster.ReplicasOfAsync("app/space/"))[0];
        await AssertCountedAsync("main/", "app/", "app/space/");

        await node.DoAsync("spread", "bulk/", "--parts", "4", "--yes");
        await AssertCountedAsync("main/", "app/", "app/space/", "bulk/", "bulk/", "bulk/1", "");

        async Task AssertCountedAsync(params string[] prefixes)
        {
            using var http = new HttpClient(new SocketsHttpHandler { ResponseDrainTimeout = TimeSpan.Zero });
            var watches = await Task.WhenAll(prefixes.Select(prefix => http.GetAsync(
                new Uri($"{node.Url}/v1/storage/watch?prefix={prefix}"), HttpCompletionOption.ResponseHeadersRead)));
            foreach (var one in cluster.Nodes)
            {
                Assert.Equal(one == node ? prefixes.Length : 0, await one.MetricAsync("keva_store_watchers"));
            }

            Array.ForEach(watches, watch => watch.Dispose());
            await Eventually.BecomesTrueAsync(async () => await node.MetricAsync("keva_store_watchers") is 0, "the watches end");
        }
    }

    private static async Task<IReadOnlyDictionary<string, ParsedMetric>> ScrapeAsync(NodeUnderTest node) =>
        PrometheusParser.Parse((await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text);
}
