using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Keva.Api;
using Keva.Cli.Commands.Spreading;
using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Harness.History;

namespace Keva.Cluster.Tests.Growing;

/// <summary>An operator spreads live keys with the command line, and brings them back.</summary>
public sealed class SpreadTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Requests_stay_linearizable_when_nodes_crash_during_a_move()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4, settings: ElectionTimeouts.Quick);
        var leader = await cluster.LeaderAsync();
        var other = cluster.AllBut(leader)[0];

        // Large values make many slices of few keys.
        await leader.DoAsync("import", await WriteKeysAsync("bulk/", 2000, valueLength: 16_000));
        var before = await ListAsync(leader, "bulk/");
        await using var load = new WriteLoad(["a", "bulk-", "z"], cluster.Nodes);
        await load.WaitForMoreAsync(20);

        // These keys lie between the large ones, and move around the time of the kills.
        await using var clients = new RecordedClients(cluster.Nodes, "bulk/0", timeout: TimeSpan.FromSeconds(5));

        // The command talks to the node that dies first.
        await using var spread = KevaProcess.Start(["spread", "--yes", "--parts", "4", "--address", leader.Url]);
        await Eventually.BecomesTrueAsync(() => spread.Output.Contains("has begun", StringComparison.Ordinal), "the move has begun");
        var moved = await WaitForProgressAsync(other, beyond: 0);
        await leader.KillAsync();
        leader.Start();
        moved = await WaitForProgressAsync(other, beyond: moved + 100);
        var partLeader = await LeaderOfAnyPartAsync(cluster, other);
        await partLeader.KillAsync();
        partLeader.Start();
        await WaitForProgressAsync(cluster.AllBut(leader, partLeader)[0], beyond: moved + 100);
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        cluster.StartAll();

        var end = await spread.WaitForEndAsync(SpaceSteps.MaxWait);
        Assert.True(end.ExitCode == 0, end.Errors);
        await load.WaitForMoreAsync(20);
        await clients.WaitForMoreAsync(20);
        await Task.WhenAll(load.StopAsync(), clients.StopAsync());
        await cluster.WaitUntilReadyAsync();
        await other.WaitForWholeSpacesAsync();
        await clients.WaitForConvergenceAsync();
        clients.History.AssertLinearizable();
        output.WriteLine(clients.History.ToString());
        Assert.Null((await LayoutAsync(other)).Move);
        await load.AssertAllThereAsync(other);
        Assert.Equal(before, (await ListAsync(other, "bulk/")).Where(key => key.Name.Length == before[0].Name.Length));
        await WaitForKeysInPartsAsync(other);
    }

    [Fact]
    public async Task Commands_work_on_spread_keys_and_unspread_leaves_the_keys_unchanged()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ["store.empty-group-lifetime=2s"]);
        var node = cluster.Nodes[0];
        await node.DoAsync("import", await WriteKeysAsync("user:", 1500));
        await node.DoAsync("kv", "set", "user:brief", "x", "--ttl", "1h");
        var sinceSet = Stopwatch.StartNew();
        await using var watch = KevaProcess.Start(["kv", "watch", "app/", "--address", cluster.Nodes[1].Url]);
        await SeeChangeAsync(node, watch, "app/before");
        var before = await ListAsync(node, "");

        var asked = await node.OperateAsync("spread", "--parts", "3");
        Assert.Equal(2, asked.ExitCode);
        Assert.DoesNotContain("app/", asked.Output, StringComparison.Ordinal);
        Assert.Equal(0, (await LayoutAsync(node)).Parts);

        await node.DoAsync("spread", "--parts", "3", "--yes");

        Assert.Equal(before, await ListAsync(node, ""));
        await SeeChangeAsync(node, watch, "app/after");
        await UseSpreadKeysAsync(node);
        var spread = await ListAsync(node, "");

        await node.DoAsync("unspread", "--yes");

        Assert.Equal(spread, await ListAsync(node, ""));
        var passed = (long)sinceSet.Elapsed.TotalSeconds;
        using var brief = JsonDocument.Parse(await node.DoAsync("kv", "list", "user:brief", "--format", "json"));
        Assert.InRange(brief.RootElement.GetProperty("keys")[0].GetProperty("ttl").GetInt64(), 1, 3600 - passed + 1);
        await Eventually.BecomesTrueAsync(async () => (await node.SpacesAsync()).Length == 0, "the parts are gone");
        Assert.DoesNotContain("spread", await node.DoAsync("cluster", "status"), StringComparison.Ordinal);
        Assert.StartsWith("1501 deleted", await node.DoAsync("kv", "delete", "--prefix", "user:"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Waiting_reads_and_conditional_reads_work_on_spread_keys()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var node = cluster.Nodes[0];
        await node.DoAsync("import", await WriteKeysAsync("a/", 20));
        var keys = await ListAsync(node, "a/");
        var watchers = await node.MetricAsync("keva_store_watchers");
        using var patient = new HttpClient { DefaultRequestHeaders = { { "If-None-Match", $"\"{keys[0].Revision}\"" } } };
        var waiting = patient.GetStringAsync(new Uri($"{node.Url}/v1/storage/key/{keys[0].Name}?wait=2m"));
        await Eventually.BecomesTrueAsync(async () => await node.MetricAsync("keva_store_watchers") > watchers, "the read waits");

        await node.SpreadAsync(parts: 3);
        await node.WaitForEndOfMoveAsync();

        var transaction = JsonSerializer.SerializeToUtf8Bytes(new
        {
            @if = keys.Select(key => new { key = key.Name, revision = key.Revision }),
            then = keys.Select(key => new { cmd = "get", key = key.Name }),
        });
        var read = await node.Client.SendAsync(HttpMethod.Post, "/v1/storage/txn", transaction);
        Assert.True(read.IsSuccess && read.Json.GetProperty("succeeded").GetBoolean(), read.ToString());
        Assert.True((await node.Client.SetAsync(keys[0].Name, "changed")).IsSuccess);
        Assert.Equal("changed", await waiting);
        read = await node.Client.SendAsync(HttpMethod.Post, "/v1/storage/txn", transaction);
        Assert.False(read.Json.GetProperty("succeeded").GetBoolean());
    }

    [Fact]
    public async Task Keys_keep_their_revisions_when_they_move_into_a_new_space()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var node = cluster.Nodes[0];
        await node.DoAsync("import", await WriteKeysAsync("shop/", 1500));
        var before = await ListAsync(node, "shop/");
        Assert.Equal(5, (await node.OperateAsync("space", "create", "shop/")).ExitCode);
        await using var load = new WriteLoad(["shop/~a", "shop/~b"], cluster.Nodes);
        await load.WaitForMoreAsync(10);

        Assert.StartsWith("shop/ is a space on", await node.DoAsync("space", "create", "shop/", "--move-keys"), StringComparison.Ordinal);

        await load.WaitForMoreAsync(10);
        await load.StopAsync();
        await load.AssertAllThereAsync(node);
        var after = await ListAsync(node, "shop/");
        Assert.Equal(before, after.Take(before.Length));
        await Eventually.BecomesTrueAsync(
            async () => await SizesAsync(node) is [("shop/", var keys)] && keys == after.Length, "the space holds all keys");
    }

    [Fact]
    public async Task Spreading_to_five_replicas_predicts_the_memory_use_and_tolerates_two_failures()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, settings: ElectionTimeouts.Quick);
        var node = cluster.Nodes[0];
        await node.SpreadAsync(parts: 5);
        await node.WaitForEndOfMoveAsync();
        await node.WaitForWholeSpacesAsync();
        await node.DoAsync("import", await WriteKeysAsync("user:", 1000, valueLength: 1000));
        var before = await ListAsync(node, "");

        // Two more copies of a megabyte. The estimate reads from replicas that may lag.
        await WaitForGrowthAsync(node, replicas: "5", bytes: 2_000_000);
        var said = await node.DoAsync("spread", "--replicas", "5", "--yes");

        Assert.Contains("done: the keys are spread", said, StringComparison.Ordinal);
        Assert.All(await node.SpacesAsync(), part => Assert.Equal(5, ReportedAdvice.TextsOf(part, "members").Count()));
        await node.WaitForWholeSpacesAsync();
        await WaitForGrowthAsync(node, replicas: "3", bytes: -2_000_000);
        await node.DoAsync("space", "create", "five/", "--replicas", "5");
        await node.KillAndDetectAsync(cluster.Nodes[3], cluster.Nodes[4]);
        await node.WriteToAllAsync(["five/"]);
        await node.WriteToAllAsync(Enumerable.Range(0, 50).Select(BulkLoad.KeyOf));
        Assert.Equal(before, await ListAsync(node, "user:"));
    }

    /// <summary>Waits until the plan says that all nodes together grow by about this much.</summary>
    private static Task WaitForGrowthAsync(NodeUnderTest node, string replicas, double bytes) => Eventually.BecomesTrueAsync(
        async () => JsonSerializer.Deserialize(
                await node.DoAsync("spread", "--replicas", replicas, "--dry-run", "--format", "json"), ApiJson.Default.SpreadPlanModel)!
            .Nodes.Sum(one => one.BytesAfter - one.BytesBefore) / bytes is > 1 and < 1.2,
        $"the plan counts {replicas} replicas",
        pause: Eventually.ProgramPollInterval);

    private async Task UseSpreadKeysAsync(NodeUnderTest node)
    {
        var file = await WriteKeysAsync("new:", 2500);
        await node.DoAsync("import", file);
        Assert.Equal(await File.ReadAllTextAsync(file), await node.DoAsync("export", "new:"));

        // The keys of a batch share a revision. Single writes would have one each.
        Assert.InRange((await ListAsync(node, "new:")).DistinctBy(key => key.Revision).Count(), 1, 30);
        Assert.StartsWith("0 keys imported, 2500 existed", await node.DoAsync("import", file, "--create"), StringComparison.Ordinal);
        await WaitForKeysInPartsAsync(node);

        Assert.Contains("spread keys", await node.DoAsync("cluster", "status"), StringComparison.Ordinal);
        Assert.Contains("spread over 3 parts", await node.DoAsync("spread", "--status"), StringComparison.Ordinal);
        Assert.Contains("prefix: part:1", await node.DoAsync("space", "show", "part:1"), StringComparison.Ordinal);
        Assert.StartsWith("1000 deleted", await node.DoAsync("kv", "delete", "--prefix", "new:0"), StringComparison.Ordinal);
        Assert.StartsWith(
            "1000 deleted", await node.DoAsync("kv", "delete", "--prefix", "new:1", "--no-atomic"), StringComparison.Ordinal);

        // A short run on a busy machine may be undecided.
        var verified = await node.OperateAsync("verify", "--all-spaces", "--duration", "2s");
        Assert.True(verified.ExitCode is 0 or 7, verified.Output + verified.Errors);
        Assert.Contains("spread over the parts", verified.Output, StringComparison.Ordinal);
        Assert.Empty(await ListAsync(node, "keva-verify/"));
    }

    private async Task<string> WriteKeysAsync(string prefix, int count, int valueLength = 10)
    {
        var file = directory.Sub($"{Guid.NewGuid():N}.jsonl");
        await File.WriteAllTextAsync(file, string.Concat(Enumerable.Range(0, count)
            .Select(number => number.ToString("d4", CultureInfo.InvariantCulture))
            .Select(number => $$"""{"key":"{{prefix}}{{number}}","val":"{{number.PadRight(valueLength, 'v')}}"}""" + "\n")));
        return file;
    }

    /// <summary>Waits until more keys have moved. On a machine that stalls this test, the move may be over by then.</summary>
    private async Task<long> WaitForProgressAsync(NodeUnderTest node, long beyond)
    {
        var layout = await Eventually.ResultOfAsync(
            async () => await LayoutAsync(node) is var now && (now.Move is { } move ? move.KeysMoved > beyond : now.Parts > 0) ? now : null,
            "keys move",
            SpaceSteps.MaxWait);
        output.WriteLine($"before the kill: {layout.Move?.ToString() ?? "the move is over"}");
        return layout.Move?.KeysMoved ?? beyond;
    }

    /// <summary>A node that leads a part, but not the main group, so that the mover survives its death.</summary>
    private static Task<NodeUnderTest> LeaderOfAnyPartAsync(ClusterUnderTest cluster, NodeUnderTest witness) => Eventually.ResultOfAsync(
        async () =>
        {
            var mover = (await witness.Client.ClusterAsync()).Leader;
            var leaders = (await witness.SpacesAsync()).Select(part => part.TryGetProperty("leader", out var it) ? it.GetString() : null);
            return leaders.FirstOrDefault(name => name is not null && name != mover) is { } found ? cluster[found] : null;
        },
        "a part has a leader of its own",
        SpaceSteps.MaxWait);

    /// <summary>The parts together hold each spread key once. So no copy is left behind.</summary>
    private static async Task WaitForKeysInPartsAsync(NodeUnderTest node)
    {
        var layout = await LayoutAsync(node);
        var count = (await ListAsync(node, "")).Count(key => layout.RuleOf(key.Name)?.Home == SpreadRuleModel.InParts);
        await Eventually.BecomesTrueAsync(
            async () => await SizesAsync(node) is var parts && parts.All(part => part.Keys > 0) && parts.Sum(part => part.Keys) == count,
            $"the parts hold {count} keys");
    }

    private static async Task<(string Name, long? Keys)[]> SizesAsync(NodeUnderTest node) =>
    [
        .. (await node.SpacesAsync()).Select(space =>
            (space.GetProperty("prefix").GetString()!, space.TryGetProperty("keys", out var keys) ? keys.GetInt64() : (long?)null)),
    ];

    private static Task SeeChangeAsync(NodeUnderTest node, KevaProcess watch, string key) => Eventually.BecomesTrueAsync(
        async () => (await node.Client.SetAsync(key, "x")).IsSuccess && watch.Output.Contains(key, StringComparison.Ordinal),
        $"the watch reports {key}");

    /// <summary>A node that cannot tell the layout counts as a node without one.</summary>
    private static async Task<SpreadModel> LayoutAsync(NodeUnderTest node) =>
        await node.Client.SendAsync(HttpMethod.Get, SpreadClient.Path) is { IsSuccess: true } answer
            ? answer.Json.Deserialize(ApiJson.Default.SpreadModel)!
            : SpreadModel.None;

    private static async Task<ListedKey[]> ListAsync(NodeUnderTest node, string prefix)
    {
        using var list = JsonDocument.Parse(await node.DoAsync("kv", "list", prefix, "--format", "json"));
        return
        [
            .. list.RootElement.GetProperty("keys").EnumerateArray().Select(key => new ListedKey(
                key.GetProperty("key").GetString()!,
                key.GetProperty("revision").GetInt64(),
                key.GetProperty("created").GetInt64(),
                key.GetProperty("version").GetInt64(),
                key.GetProperty("size").GetInt64())),
        ];
    }

    private sealed record ListedKey(string Name, long Revision, long Created, long Version, long Size);
}
