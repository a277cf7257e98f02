using System.Globalization;
using System.Net;
using Keva.Client;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Capacity;

/// <summary>Clusters whose data has reached <c>store.max-bytes</c>.</summary>
public sealed class StoreFullErrorsTests(ITestOutputHelper output)
{
    private const int Limit = 4 << 20;
    private const string Limited = "store.max-bytes=4MiB";
    private const int ValueBytes = 4096;

    [Fact]
    public async Task The_cluster_refuses_new_data_while_any_voter_is_full()
    {
        await using var cluster = new ClusterUnderTest(output, settings: [.. ElectionTimeouts.Quick, .. FullStoreSteps.ShortLog]);
        var (large, away, small) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        large.Start();
        away.Start();
        small.Start(Limited);
        await cluster.WaitUntilReadyAsync();
        await cluster.MakeLeaderAsync(large);
        await WaitUntilLimitsAreKnownAsync(large);
        await away.KillAsync();

        var written = await FullStoreSteps.UntilRefusedAsync([large, small], "data/", ValueBytes);

        Assert.InRange((long)written * ValueBytes, Limit * 0.95, Limit);
        await AssertRefusesAsync(large, small);
        await AssertRefusesAsync(small, small);
        await AssertOtherRequestsWorkAsync(small);
        await AssertOperatorsAreWarnedAsync(small);

        await (await cluster.LeaderAsync()).WaitUntilLogIsTrimmedPastAsync(away);
        away.Start();
        await away.WaitForLogAsync("Installed the snapshot of entry");
        await cluster.WaitForEqualStatesAsync();

        await small.KillAsync();
        small.Start(Limited);
        await small.WaitUntilReadyAsync();
        await WaitUntilLimitsAreKnownAsync(await cluster.LeaderAsync());
        await AssertRefusesAsync(small, small);

        Assert.True((await small.DeletePrefixAsync("data/")).IsSuccess);
        await small.WaitUntilAcceptsAsync(ValueBytes);
        await cluster.WaitForEqualStatesAsync();
    }

    [Fact]
    public async Task All_spaces_share_one_size_limit_and_a_node_above_the_limit_still_serves_reads_and_deletes()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, [Limited]);
        var node = cluster.Nodes[0];
        await cluster.CreateSpacesAsync("a/", "b/");
        Assert.True((await node.Client.SetAsync("a/large", FullStoreSteps.ValueOf(Limit / 4))).IsSuccess);
        Assert.True((await node.Client.SetAsync("large", FullStoreSteps.ValueOf(Limit / 4))).IsSuccess);

        var written = await FullStoreSteps.UntilRefusedAsync([node], "b/", ValueBytes);

        Assert.InRange((long)written * ValueBytes, Limit * 0.45, Limit * 0.5);
        await AssertRefusesAsync(node, node);

        await node.StopAsync();
        node.Start("store.max-bytes=1MiB");
        await node.WaitUntilReadyAsync();
        await Eventually.BecomesTrueAsync(async () => (await node.Client.GetAsync("a/large")).IsSuccess, "the space serves reads");
        Assert.Equal("store_full", (await node.Client.SetAsync("new", "x")).Code);
        await node.LockAsync("deploy");
        Assert.True((await node.Client.DeleteAsync("large")).IsSuccess);
        Assert.True((await node.Client.DeleteAsync("a/large")).IsSuccess);
        await Eventually.BecomesTrueAsync(async () => (await node.DeletePrefixAsync("b/")).IsSuccess, "the space takes the deletion");
        await node.WaitUntilAcceptsAsync(ValueBytes);
    }

    [Fact]
    public async Task Cache_eviction_spares_locks_and_sessions_and_all_keys_outside_the_cache()
    {
        const int Keys = 5 * Limit / ValueBytes;
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: [Limited, "store.evict-prefixes=bulk/"]);
        var node = cluster.Nodes[0];
        var session = await node.LockAsync("deploy");
        Assert.True((await node.Client.SetAsync("orders/1", "kept")).IsSuccess);
        Assert.True((await node.Client.SendAsync(HttpMethod.Put, $"/v1/storage/key/bulk/mine?session={session}", [1])).IsSuccess);

        await BulkLoad.RunAsync([.. cluster.Nodes.Select(one => one.UserPort)], connections: 12, Keys, FullStoreSteps.ValueOf(ValueBytes));

        Assert.Equal(HttpStatusCode.NoContent, (await node.Client.GetAsync(BulkLoad.KeyOf(0))).Status);
        Assert.Equal(HttpStatusCode.OK, (await node.Client.GetAsync(BulkLoad.KeyOf(Keys - 1))).Status);
        Assert.Equal(HttpStatusCode.OK, (await node.Client.GetAsync("bulk/mine")).Status);
        Assert.Equal("kept", (await node.Client.GetAsync("orders/1")).Text);
        Assert.Equal(HttpStatusCode.Conflict, (await node.TryLockAsync("deploy", await node.LockAsync("other"))).Status);
        Assert.InRange(await node.MetricAsync("keva_store_used_bytes"), Limit * 0.8, Limit);
        Assert.InRange(await node.MetricAsync("keva_store_evicted_keys_total"), Keys * 0.8, Keys);
        await cluster.WaitForEqualStatesAsync();
    }

    [Theory]
    [InlineData("data/")]
    [InlineData("data/00000001")]
    public async Task Cache_eviction_works_right_after_the_store_was_full_of_other_keys(string deletedPrefix)
    {
        const int Large = 65_536;
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, [Limited, "store.evict-prefixes=bulk/"]);
        var node = cluster.Nodes[0];
        await FullStoreSteps.UntilRefusedAsync([node], "data/", Large, connections: 1);
        Assert.True((await node.DeletePrefixAsync(deletedPrefix)).IsSuccess);

        await BulkLoad.RunAsync([node.UserPort], connections: 4, 2 * Limit / Large, FullStoreSteps.ValueOf(Large));

        Assert.InRange(await node.MetricAsync("keva_store_evicted_keys_total"), Limit / Large, 2 * Limit / Large);
    }

    [Fact]
    public async Task Deletions_with_an_idempotency_key_make_room_and_are_still_applied_only_once()
    {
        const int Large = 100_000;
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, [Limited]);
        var node = cluster.Nodes[0];
        await FullStoreSteps.UntilRefusedAsync([node], "data/", Large, connections: 1);
        await using var client = new KevaClient(node.Url);
        var keys = (await client.ListPageAsync(new KevaRange { Prefix = "data/" })).Keys;

        Assert.True(await client.DeleteAsync(keys[0].Key));
        Assert.True(await client.TryDeleteAsync(keys[1].Key, keys[1].Revision));
        var first = await DeleteAsync(keys[2].Key);

        foreach (var key in keys.Take(3))
        {
            await client.SetAsync(key.Key, FullStoreSteps.ValueOf(Large - 1000));
        }

        Assert.Equal(first.Text, (await DeleteAsync(keys[2].Key)).Text);
        Assert.Equal(HttpStatusCode.OK, (await node.Client.GetAsync(keys[2].Key)).Status);
        Assert.Equal("idempotency_key_reused", (await DeleteAsync(keys[3].Key)).Code);

        Task<Answer> DeleteAsync(string key) =>
            node.Client.SendAsync(HttpMethod.Delete, $"/v1/storage/key/{key}", header: ("Idempotency-Key", "once"));
    }

    [Fact]
    public async Task The_client_renews_and_deletes_keys_even_without_room_for_idempotency_records()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, [Limited]);
        var node = cluster.Nodes[0];
        await using var client = new KevaClient(node.Url);
        await client.SetAsync("sliding", "x", TimeSpan.FromMinutes(10));
        await FullStoreSteps.UntilRefusedAsync([node], "data/", ValueBytes);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => FillWithAnswersAsync()));

        Assert.True(await client.TouchAsync("sliding", TimeSpan.FromHours(2)));
        Assert.InRange(double.Parse((await node.Client.GetAsync("sliding")).Headers["Keva-Ttl"], CultureInfo.InvariantCulture), 3600, 7200);
        Assert.True(await client.DeleteAsync("sliding"));

        async Task FillWithAnswersAsync()
        {
            const string Path = "/v1/storage/key/sliding?ttl=10m";
            while ((await node.Client.SendAsync(HttpMethod.Patch, Path, header: ("Idempotency-Key", $"{Guid.NewGuid()}"))).IsSuccess)
            {
                // Each renewal leaves an answer.
            }
        }
    }

    [Fact]
    public async Task A_node_without_room_stays_a_learner_until_the_data_fits()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, ["store.evict-prefixes=bulk/"]);
        var first = cluster.Nodes[0];
        await BulkLoad.RunAsync([first.UserPort], connections: 4, 2 * Limit / ValueBytes, FullStoreSteps.ValueOf(ValueBytes));

        var small = cluster.Add("small", first);
        small.Start(Limited);
        await small.WaitUntilReadyAsync();

        await Eventually.BecomesTrueAsync(
            async () => (await first.Client.SendAsync(HttpMethod.Get, "/v1/warnings")).Text
                .Contains("learner_too_small", StringComparison.Ordinal),
            "the leader warns");
        Assert.Equal(0, await small.MetricAsync("keva_server_is_voter"));
        Assert.True((await small.Client.SetAsync("more", FullStoreSteps.ValueOf(ValueBytes))).IsSuccess);
        Assert.Equal(0, await first.MetricAsync("keva_store_evicted_keys_total"));
        Assert.True((await first.DeletePrefixAsync("bulk/")).IsSuccess);
        await Eventually.BecomesTrueAsync(async () => await small.MetricAsync("keva_server_is_voter") == 1, "the learner votes");
    }

    [Fact]
    public async Task Nodes_warn_of_eviction_prefixes_that_contain_wildcards_or_differ_between_nodes()
    {
        await using var cluster = new ClusterUnderTest(output);
        cluster.Nodes[0].Start("store.evict-prefixes=cache/,tmp/");
        cluster.Nodes[1].Start("store.evict-prefixes=tmp/,cache/");
        cluster.Nodes[2].Start("store.evict-prefixes=cache/*");
        await cluster.WaitUntilReadyAsync();
        await cluster.MakeLeaderAsync(cluster.Nodes[0]);

        await cluster.Nodes[0].WaitForLogAsync($"differs between this node and {cluster.Nodes[2].Name}.");
        await cluster.Nodes[2].WaitForLogAsync("has the prefix <cache/*>");
    }

    private static Task WaitUntilLimitsAreKnownAsync(NodeUnderTest leader) => Eventually.BecomesTrueAsync(
        async () => (await leader.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Text
            .Contains($"\"max_bytes\":{Limit}", StringComparison.Ordinal),
        "the leader knows the smallest limit");

    private static async Task AssertRefusesAsync(NodeUnderTest asked, NodeUnderTest fullest)
    {
        var refused = await asked.Client.SetAsync("more", FullStoreSteps.ValueOf(16 * ValueBytes));
        Assert.Equal((HttpStatusCode.InsufficientStorage, "store_full"), (refused.Status, refused.Code));
        Assert.Equal(Limit, refused.Json.GetProperty("limit").GetInt64());
        Assert.InRange(refused.Json.GetProperty("used").GetInt64(), Limit * 0.98, Limit * 1.02);
        Assert.Contains(fullest.Name, refused.Text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NoContent, (await asked.Client.GetAsync("more")).Status);
    }

    private static async Task AssertOtherRequestsWorkAsync(NodeUnderTest node)
    {
        Assert.Equal(ValueBytes, (await node.Client.GetAsync("data/00000001")).Body.Length);
        Assert.True((await node.Client.SetAsync("data/00000001", new byte[ValueBytes])).IsSuccess);
        var session = await node.LockAsync("deploy");
        Assert.True((await node.Client.SendAsync(HttpMethod.Put, "/v1/sessions/" + session)).IsSuccess);
        var deleted = await node.Client.SendAsync(HttpMethod.Delete, "/v1/storage/key/data/00000002", header: ("Idempotency-Key", "once"));
        Assert.True(deleted.IsSuccess, deleted.ToString());

        using var files = new TemporaryDirectory();
        var saved = await node.OperateAsync("backup", files.Sub("full.backup"));
        Assert.True(saved.ExitCode == 0, saved.Errors);
    }

    private static async Task AssertOperatorsAreWarnedAsync(NodeUnderTest node)
    {
        await Eventually.BecomesTrueAsync(
            async () => (await node.Client.SendAsync(HttpMethod.Get, "/v1/warnings")).Text.Contains("store_full", StringComparison.Ordinal),
            "the full node warns");
        Assert.Equal(Limit, await node.MetricAsync("keva_store_max_bytes"));
        Assert.InRange(await node.MetricAsync("keva_store_used_bytes"), Limit * 0.98, Limit * 1.02);
        Assert.Matches($@"(?m)^data .*{node.Name}", (await node.OperateAsync("cluster", "status")).Output);
    }
}
