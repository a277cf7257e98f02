using System.Globalization;
using System.Text.Json;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Released;
using Keva.Tests;
using Microsoft.Extensions.Configuration;

namespace Keva.Cluster.Tests.Order;

/// <summary>Watches and lists see one store, wherever the keys are.</summary>
public sealed class OneOrderTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    [FactIfCommit(Releases.Neighbour)]
    public Task Watches_deliver_each_change_once_while_keys_move_and_nodes_crash() => SpreadAndBringBackAsync(size: 5, keys: 10_000);

    /// <summary>The move meets its deadline only if no other large test shares the processors.</summary>
    [FactIfCommit(Releases.Neighbour)]
    [Trait(Tier.Name, Tier.Search)]
    [Trait(Tier.Name, Tier.Timed)]
    public Task Watches_miss_and_repeat_nothing_with_a_million_keys_on_nine_nodes() => SpreadAndBringBackAsync(size: 9, keys: 1_000_000);

    [Fact]
    public async Task A_watch_delivers_every_write_on_one_connection_while_keys_are_spread_and_unspread()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings: ["store.empty-group-lifetime=12s"]);
        var node = cluster.Nodes[0];
        await using var watcher = new RawHttpWatcher([node.Url], "prefix=", "0");
        await using var writers = new PairWriters([node], writers: 2, Pause);
        await Eventually.BecomesTrueAsync(() => watcher.Received.Length > 0, "the watch has begun");

        await node.DoAsync("spread", "--parts", "3", "--yes");
        await writers.WaitForAsync(more: 10);
        await node.DoAsync("unspread", "--yes");
        await Eventually.BecomesTrueAsync(async () => (await node.SpacesAsync()).Length == 0, "the parts end");
        await writers.WaitForAsync(more: 10);
        await writers.StopAndAssertOrderAsync();

        await Eventually.BecomesTrueAsync(() => watcher.Received.Length >= writers.Count * 2, "the watch has all pairs");
        Assert.Equal(writers.Acknowledged.Order(), watcher.Received.Order());
        Assert.Equal(1, watcher.Streams);

        // With one group, revisions rise by one again.
        Assert.Equal((await node.Client.SetAsync("a", "1")).Revision + 1, (await node.Client.SetAsync("a", "2")).Revision);
    }

    [Theory]
    [InlineData("s/")]
    [InlineData("s/a")]
    [InlineData("")]
    public async Task A_watch_from_an_old_revision_gets_changes_made_before_the_space_was_created(string prefix)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        var set = (await node.Client.SetAsync("s/a", "in the main group")).Revision;
        await node.DoAsync("kv", "delete", "s/a");
        await cluster.CreateSpacesAsync("s/");
        var last = (await node.Client.SetAsync("s/a", "in the space")).Revision;

        await using var watcher = new RawHttpWatcher([node.Url], $"prefix={prefix}", (set - 1).ToString(CultureInfo.InvariantCulture));

        await Eventually.BecomesTrueAsync(() => watcher.Received.Contains((last, "s/a")), "the watch has the last change");
        Assert.Equal([set, set + 1, last], watcher.Received.Select(change => change.Revision));
    }

    private static async Task<string> NowAsync(NodeUnderTest node) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys?limit=1")).Revision.ToString(CultureInfo.InvariantCulture);

    private static async Task RestartAsync(NodeUnderTest node)
    {
        await node.KillAsync();
        node.Start();
        await node.WaitUntilReadyAsync(SpaceSteps.MaxWait);
    }

    private static (long Revision, string Key)[] ReceivedBy(KevaProcess program)
    {
        Assert.False(program.HasExited, program.Errors);
        return
        [
            .. program.Output.Split('\n')[..^1].Select(line => JsonSerializer.Deserialize<JsonElement>(line))
                .Select(change => (change.GetProperty("revision").GetInt64(), change.GetProperty("key").GetString()!)),
        ];
    }

    private static async Task<Dictionary<string, long>> ListAsync(KevaClient client) =>
        await client.ListAsync().ToDictionaryAsync(key => key.Key, key => key.Revision);

    /// <summary>Kills the mover, a part's leader and the watchers' node, one after the other.</summary>
    private static async Task DisturbAsync(ClusterUnderTest cluster, PairWriters writers)
    {
        await RestartAsync(await cluster.LeaderAsync());
        await writers.WaitForAsync(more: 10);
        await RestartAsync(cluster[await Eventually.ResultOfAsync(
            async () => (await cluster.Nodes[0].SpacesAsync()).Where(part => part.TryGetProperty("leader", out _))
                .Select(part => part.GetProperty("leader").GetString()).FirstOrDefault(),
            "a part has a leader")]);
        await writers.WaitForAsync(more: 10);
        await RestartAsync(cluster.Nodes[0]);
        await Eventually.BecomesTrueAsync(
            async () =>
                !await cluster.Nodes[0].IsMovingAsync(), "the keys have moved", 5 * SpaceSteps.MaxWait, Eventually.ProgramPollInterval);
    }

    private async Task SpreadAndBringBackAsync(int size, int keys)
    {
        var neighbour = await Releases.ProgramOfAsync(Releases.Neighbour);
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var entry = cluster.Nodes[0];
        string[] urls = [.. cluster.Nodes.Select(node => node.Url)];
        await BulkLoad.RunAsync([(await cluster.LeaderAsync()).UserPort], connections: 64, keys, new byte[20]);
        while (cluster.Nodes.Length < size)
        {
            var added = cluster.Add($"host{cluster.Nodes.Length + 1}", entry);
            added.Start();
            await added.WaitUntilReadyAsync(SpaceSteps.MaxWait);
        }

        await using var client = new KevaClient(string.Join(',', urls));
        var since = await NowAsync(entry);
        var map = await ListAsync(client);
        await using var byHand = new RawHttpWatcher(urls, "prefix=", since);
        using var settings = (ConfigurationRoot)new ConfigurationBuilder().AddKeva("settings/", string.Join(',', urls)).Build();
        string[] watch = ["kv", "watch", "--since", since, "--format", "json", "--address", string.Join(',', urls)];
        await using var watcher = KevaProcess.Start(watch, program: neighbour);
        await using var writers = new PairWriters(cluster.Nodes, writers: 4, Pause);
        await Eventually.BecomesTrueAsync(() => ReceivedBy(watcher).Length > 0, "the watch has begun");
        var plan = await entry.Client.SendAsync(HttpMethod.Put, "/v1/spread", "{}"u8.ToArray());
        Assert.True(plan.IsSuccess && !plan.Text.Contains("watches", StringComparison.Ordinal), plan.ToString());
        await DisturbAsync(cluster, writers);
        await client.SetAsync("settings/colour", "green");
        await Eventually.BecomesTrueAsync(() => settings["colour"] == "green", "the settings follow spread keys");
        await Eventually.BecomesTrueAsync(
            async () => (await entry.Client.SendAsync(HttpMethod.Delete, "/v1/spread")).IsSuccess, "the keys are wanted back");
        await DisturbAsync(cluster, writers);
        await writers.StopAndAssertOrderAsync();

        var last = (await client.SetAsync("last", "x"), "last");
        await Eventually.BecomesTrueAsync(
            () => ReceivedBy(watcher).Contains(last) && byHand.Received.Contains(last), "both watches have the last write");
        var heard = byHand.Received;
        Assert.Equal(heard.Distinct().OrderBy(change => change.Revision), heard);
        Assert.Empty(writers.Acknowledged.Except(heard));
        Assert.Equal(heard.Order(), ReceivedBy(watcher).Order());
        Array.ForEach(heard, change => map[change.Key] = change.Revision);
        var stored = await ListAsync(client);
        Assert.True(stored.Count == map.Count && !stored.Except(map).Any(), "the list and the watch give the keys of the store");
    }
}
