using System.Globalization;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Failures;

/// <summary>
/// A node whose clock is an hour off. Keys expire by the leader's time, so every node must use that time to report a key's remaining time
/// to live.
/// </summary>
public sealed class ClockSkewTests(ITestOutputHelper output)
{
    private const int TimeToLive = 600;

    // The test itself takes time.
    private const int MinRemaining = TimeToLive - 60;

    [FactIfProgram(ProcessClock.Program)]
    [Trait(Builds.Name, Builds.Both)]
    public async Task Every_node_computes_the_TTL_of_keys_and_tokens_from_the_log_time()
    {
        using var clock = await ProcessClock.CreateAsync();
        await using var cluster = new ClusterUnderTest(output);
        var (wrong, right) = (cluster.Nodes[0], cluster.Nodes[1]);
        wrong.Environment = clock.Environment;
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await cluster.MakeLeaderAsync(right);

        await SetKeyAsync(right, "followed");
        foreach (var offset in new[] { TimeSpan.FromHours(1), TimeSpan.FromHours(-1) })
        {
            await SetClockAsync(wrong, clock, offset);
            await AssertLeftAsync(wrong, "followed");
        }

        await cluster.MakeLeaderAsync(wrong);
        await SetKeyAsync(right, "led");
        foreach (var node in cluster.Nodes)
        {
            // A follower uses the time of the former leader until the new leader's first report has arrived.
            await Eventually.BecomesTrueAsync(
                async () => (await node.Client.GetAsync("led")).Headers["Keva-Ttl"] != "0", $"{node.Name} has the new leader's time");
        }

        await Task.WhenAll(cluster.Nodes.Select(node => AssertLeftAsync(node, "led")));

        var created = await wrong.OperateAsync(
            "token", "create", "admin", "--allow", "admin", "--ttl", $"{TimeToLive}s",
            "--bootstrap", "--working-directory", wrong.DataDirectory);
        Assert.True(created.ExitCode == 0, created.Errors);
        foreach (var node in cluster.Nodes)
        {
            node.Client.Token = created.Output.Trim();
            await Eventually.BecomesTrueAsync(
                async () => (await node.Client.SendAsync(HttpMethod.Get, "/v1/tokens")).IsSuccess, $"{node.Name} knows the token");
            AssertLeft(
                (await node.Client.SendAsync(HttpMethod.Get, "/v1/tokens")).Json.GetProperty("tokens")[0].GetProperty("ttl").GetInt32());
        }
    }

    [FactIfProgram(ProcessClock.Program)]
    public async Task Keys_still_expire_under_a_new_leader_whose_clock_is_ahead_and_no_handover_chooses_that_node()
    {
        using var clock = await ProcessClock.CreateAsync();
        await using var cluster = new ClusterUnderTest(output);
        var (wrong, right) = (cluster.Nodes[0], cluster.Nodes[1]);
        wrong.Environment = clock.Environment;
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await cluster.MakeLeaderAsync(right);
        await SetClockAsync(wrong, clock, TimeSpan.FromHours(1));
        await Eventually.BecomesTrueAsync(async () => (await wrong.WarningsAsync()).ContainsKey("clock_off"), "the node warns");

        Assert.Equal($"{cluster.Nodes[2].Name} leads", (await right.DoAsync("cluster", "transfer")).Trim());

        // This key makes the node plan its next look at the keys for much later.
        await SetKeyAsync(right, "planned");
        await cluster.MakeLeaderAsync(wrong);
        Assert.True((await wrong.Client.SendAsync(HttpMethod.Put, $"{NodeClient.PathOf("short")}?ttl=1s", "x"u8.ToArray())).IsSuccess);
        await Eventually.BecomesTrueAsync(
            async () => (await wrong.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys")).Json.GetProperty("keys").GetArrayLength() == 0,
            "the keys expire");
    }

    private static async Task SetKeyAsync(NodeUnderTest node, string key) =>
        Assert.True(
            (await node.Client.SendAsync(HttpMethod.Put, $"{NodeClient.PathOf(key)}?ttl={TimeToLive}s", "x"u8.ToArray())).IsSuccess);

    private static async Task SetClockAsync(NodeUnderTest node, ProcessClock clock, TimeSpan offset)
    {
        clock.Set(offset);
        await Eventually.BecomesTrueAsync(
            async () => DateTimeOffset.Parse(
                (await node.Client.SendAsync(HttpMethod.Get, "/health/live")).Headers["Date"], CultureInfo.InvariantCulture) is var shown
                && (shown - DateTimeOffset.UtcNow - offset).Duration() < TimeSpan.FromMinutes(1),
            $"the clock of {node.Name} is off by {offset}");
    }

    /// <summary>Checks the key's remaining time to live in every API that reports it.</summary>
    private static async Task AssertLeftAsync(NodeUnderTest node, string key)
    {
        AssertLeft(int.Parse((await node.Client.GetAsync(key)).Headers["Keva-Ttl"], CultureInfo.InvariantCulture));
        AssertLeft(int.Parse((await node.Client.GetStaleAsync(key)).Headers["Keva-Ttl"], CultureInfo.InvariantCulture));
        AssertLeft((await node.Client.SendAsync(HttpMethod.Get, $"/v1/storage/keys?prefix={key}")).Json
            .GetProperty("keys")[0]
            .GetProperty("ttl")
            .GetInt32());

        var exported = await node.OperateAsync("export", key);
        Assert.True(exported.ExitCode == 0, exported.Errors);
        using var line = JsonDocument.Parse(exported.OutputBytes);
        AssertLeft(int.Parse(line.RootElement.GetProperty("ttl").GetString()!.TrimEnd('s'), CultureInfo.InvariantCulture));
    }

    private static void AssertLeft(int seconds) => Assert.InRange(seconds, MinRemaining, TimeToLive);
}
