using System.Diagnostics;
using Keva.Benchmarks.Hosts;
using Keva.Benchmarks.Servers;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Failures;

public sealed class HandoverTests(ITestOutputHelper output)
{
    private static readonly string[] Keys = ["key", "space/key"];

    [FactOnHosts]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task A_leader_whose_links_drop_large_packets_gives_way_and_status_blames_no_disk()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick, onHosts: true);
        await cluster.CreateSpacesAsync("space/");
        var victim = cluster[(await LeadersAsync(cluster.Nodes[0]))[^1]!];
        await cluster.MakeLeaderAsync(victim);
        var witness = cluster.AllBut(victim)[0];
        var large = new byte[20_000];

        cluster.Hosts.SetAround(LinkFault.Narrow, victim.Host);
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Keys.Select(key => victim.Client.SetAsync(key, large)));
        await WaitUntilOthersLeadAsync(witness, victim);

        output.WriteLine($"other nodes lead after {clock.Elapsed}");
        Assert.InRange(clock.Elapsed, TimeSpan.Zero, TimeLimit.OfSeconds(10));
        await AssertWritesAsync(witness, large);
        var status = await Eventually.ResultOfAsync(
            async () => (await witness.StatusAdviceAsync()).Told is { MayStop: [_] } told
                && told.Remedy[0].Contains($"network of {victim.Name}", StringComparison.Ordinal) ? told : null,
            "status names the node and its network",
            pause: Eventually.ProgramPollInterval);
        Assert.Equal([victim.Name], status.MayStop);
        Assert.DoesNotContain("disk", status.ToString(), StringComparison.Ordinal);
        await Eventually.BecomesTrueAsync(async () => (await witness.WarningsAsync()).ContainsKey("member_unfit"), "the others warn");
    }

    [Fact]
    public async Task A_node_that_steps_down_hands_all_groups_to_the_preferred_zone_and_leads_again_after_a_cancel()
    {
        await using var cluster = new ClusterUnderTest(output, settings: [.. ElectionTimeouts.Quick, "membership.leader-zones=a,b"]);
        foreach (var (node, zone) in cluster.Nodes.Zip(["a", "b", "c"]))
        {
            node.Start($"membership.zone={zone}");
        }

        await cluster.WaitUntilReadyAsync();
        await cluster.CreateSpacesAsync("space/");
        var (first, second, far) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await cluster.MakeLeaderAsync(first);

        await far.DoAsync("cluster", "step-down", first.Name);

        Assert.DoesNotContain(first.Name, await LeadersAsync(first));
        await Eventually.BecomesTrueAsync(async () => (await LeadersAsync(far)).All(name => name == second.Name), "zone b leads");
        Assert.Contains("--cancel", (await first.OperateAsync("cluster", "transfer", first.Name)).Errors, StringComparison.Ordinal);
        await first.DoAsync("cluster", "step-down", first.Name, "--cancel");
        await cluster.MakeLeaderAsync(first);
    }

    [FactIfProgram("cc")]
    public async Task A_leader_whose_disk_hangs_refuses_no_write_and_ends_on_SIGTERM()
    {
        string[] settings = [.. ElectionTimeouts.Quick, "http.request-timeout=18s", "http.leader-wait=15s", "actors.shutdown-timeout=2s"];
        await using var cluster = new ClusterUnderTest(output, settings: settings);
        var disks = await SlowDisks.CreateAsync(cluster.DirectoryPath, CancellationToken.None);
        var (victim, witness) = (cluster.Nodes[0], cluster.Nodes[1]);
        victim.Environment = disks.EnvironmentOf(victim.Name);
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await cluster.MakeLeaderAsync(victim);

        disks.SetDelay(victim.Name, TimeSpan.FromMinutes(10));
        var handover = WaitUntilOthersLeadAsync(witness, victim);
        while (!handover.IsCompleted)
        {
            await AssertWritesAsync(witness, [1]);
        }

        await handover;
        Assert.Equal(0, (await victim.StopAsync()).ExitCode);
    }

    private static async Task AssertWritesAsync(NodeUnderTest node, byte[] value) => Assert.All(
        await Task.WhenAll(Keys.Select(key => node.Client.SetAsync(key, value))), answer => Assert.True(answer.IsSuccess, answer.Text));

    private static Task WaitUntilOthersLeadAsync(NodeUnderTest witness, NodeUnderTest victim) => Eventually.BecomesTrueAsync(
        async () => (await LeadersAsync(witness)).All(name => name is not null && name != victim.Name), "other nodes lead all groups");

    private static async Task<string?[]> LeadersAsync(NodeUnderTest node) =>
    [
        (await node.Client.ClusterAsync()).Leader,
        .. (await node.SpacesAsync()).Select(space => space.TryGetProperty("leader", out var leader) ? leader.GetString() : null),
    ];
}
