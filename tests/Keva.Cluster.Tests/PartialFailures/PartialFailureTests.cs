using System.Globalization;
using Keva.Benchmarks.Hosts;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.PartialFailures;

/// <summary>
/// The partial failures of docs/getting-started/GUARANTEES.md come and go, one after the other, in a <see cref="Story"/>.
/// </summary>
[Collection(nameof(WholeMachine))]
[Trait(Tier.Name, Tier.Timed)]
public sealed class PartialFailureTests(ITestOutputHelper output) : IAsyncDisposable
{
    private const double DetourSeconds = 5;
    private const double NewLeaderSeconds = 10;

    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(300);

    private readonly Story story = new(output);

    private ClusterUnderTest Cluster => story.Cluster;

    private NodeUnderTest[] Nodes => Cluster.Nodes;

    private HostNetwork Hosts => Cluster.Hosts;

    public ValueTask DisposeAsync() => story.DisposeAsync();

    [FactOnHosts]
    public Task All_nodes_serve_after_a_firewall_has_restarted_and_beside_a_narrow_link() => story.RunAsync(async () =>
    {
        await RestartFirewallAsync();
        var (leader, follower) = await LeaderAndFollowerAsync();
        await BreakLinkAsync("drops large packets", leader, follower, LinkFault.Narrow, LinkFault.Narrow);
    });

    [FactOnHosts]
    [Trait(Tier.Name, Tier.Search)]
    public Task A_healthy_majority_serves_through_each_partial_failure() => story.RunAsync(async () =>
    {
        await RestartFirewallAsync();
        await BreakEachLinkAsync();
        await BlockLogOfLeaderAsync();
        await CutOffZoneAsync();
        await NarrowAllLinksOfLeaderAsync();
        await SlowDiskOfLeaderAsync();
        await RollBackDirectoryAsync();
    });

    [FactOnHosts]
    [Trait(Tier.Name, Tier.Search)]
    public Task Leaders_stay_if_all_disks_are_slow_or_a_link_flaps() => story.RunAsync(async () =>
    {
        await SlowAllDisksAsync();
        await FlapLinkAsync();
    });

    private static async Task<double> SumAsync(NodeUnderTest node, params string[] metrics) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text.Split('\n')
            .Where(line => metrics.Contains(line.Split(' ', '{')[0], StringComparer.Ordinal))
            .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    private static async Task<bool> LeadsNothingAsync(NodeUnderTest node) =>
        await SumAsync(node, "keva_server_is_leader", "keva_space_is_leader") < 1;

    private async Task RestartFirewallAsync()
    {
        story.Begin("a firewall forgets all connections");
        Hosts.ForgetConnections();
        await story.ExpectServiceAsync("in the fault", DetourSeconds, Nodes);
        await WaitForHealthAsync();
    }

    private async Task BreakEachLinkAsync()
    {
        foreach (var (one, other) in Nodes.SelectMany((one, index) => Nodes.Skip(index + 1).Select(other => (one, other))))
        {
            await ComeAndGoAsync("is cut", one, other, LinkFault.Cut, LinkFault.Cut);
        }

        var (leader, follower) = await LeaderAndFollowerAsync();
        await ComeAndGoAsync("is cut one way", leader, follower, LinkFault.Cut, LinkFault.None);
        leader = await Cluster.LeaderAsync();
        await ComeAndGoAsync("drops large packets", leader, Cluster.AllBut(leader, follower)[0], LinkFault.Narrow, LinkFault.Narrow);

        async Task ComeAndGoAsync(string how, NodeUnderTest one, NodeUnderTest other, LinkFault forth, LinkFault back)
        {
            await StopWhatStatusAllowsAsync(await BreakLinkAsync(how, one, other, forth, back), Nodes);
            await HealAsync(Nodes);
        }
    }

    private async Task<StatusOutput?> BreakLinkAsync(string how, NodeUnderTest one, NodeUnderTest other, LinkFault forth, LinkFault back)
    {
        story.Begin($"the link between {one.Name} and {other.Name} {how}");
        Hosts.SetOneWay(one.Host, other.Host, forth);
        Hosts.SetOneWay(other.Host, one.Host, back);
        var status = await story.ExpectStatusAsync(
            "which link is broken", said => said.Detours.Any(detour => detour.Node == one.Name && detour.Peer == other.Name));
        story.Check(status?.Advises("disk") != true, "status blames a disk");
        await story.ExpectServiceAsync("in the fault", DetourSeconds, Nodes);
        return status;
    }

    private async Task BlockLogOfLeaderAsync()
    {
        var leader = await Cluster.LeaderAsync();
        story.Begin($"nobody reads the log of the leader {leader.Name}");
        var reader = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        leader.Process.ReadErrorsAfter = reader.Task;
        for (var line = 0; line < 5_000; line++)
        {
            // Each SIGHUP logs a line. The request in between keeps the kernel from merging the signals.
            leader.Process.Send(UnixSignal.HangUp);
            await leader.Client.IsReadyAsync();
        }

        var status = await story.ExpectStatusAsync("that the log is blocked", said => said.HasWarning("log_blocked", leader));
        await story.ExpectServiceAsync("in the fault", 1, Nodes);
        await StopWhatStatusAllowsAsync(status, Nodes);
        reader.SetResult();
        await HealAsync(Nodes);
    }

    private async Task CutOffZoneAsync()
    {
        const string Counter = "counter";
        var (minority, majority) = (Nodes[..2], Nodes[2..]);
        await using var writer = new KevaClient(Cluster.ClientSide.OptionsFor(Nodes));
        await using var watcher = new KevaClient(Cluster.ClientSide.OptionsFor(Nodes));
        using var deadline = new CancellationTokenSource(3 * Eventually.Deadline);
        await using var changes = watcher.WatchAsync(Counter, await writer.SetAsync(Counter, "0"), deadline.Token).GetAsyncEnumerator();
        await CountAsync(1);

        story.Begin("the first two addresses are cut off from the majority");
        Hosts.SetAround(LinkFault.Cut, [.. minority.Select(node => node.Host)]);
        await Task.WhenAll(
            story.ExpectAsync("the .NET client writes and watches", DetourSeconds, () => CountAsync(2)),
            story.ExpectAsync("keva kv set", DetourSeconds, RunCommandAsync));
        var status = await story.ExpectStatusAsync("that three voters serve", said => said.Survives == 0);
        await story.ExpectServiceAsync("in the fault", DetourSeconds, majority);
        await StopWhatStatusAllowsAsync(status, majority);

        Array.ForEach(minority, node => Hosts.Set(Hosts.Client, node.Host, LinkFault.Cut));
        await story.ExpectAsync("keva kv set, past two silent nodes", DetourSeconds, RunCommandAsync);
        await HealAsync(majority);

        async Task CountAsync(int expected)
        {
            story.Check(await writer.IncrementAsync(Counter) == expected, "an increment has not applied once");
            story.Check(
                await changes.MoveNextAsync() && changes.Current.Text == expected.ToString(CultureInfo.InvariantCulture),
                "the client's watch has not shown the increment");
        }

        async Task RunCommandAsync()
        {
            var result = await Cluster.ClientSide.RunAsync("kv", "set", "key", "value", "--address", ClientSide.AddressesOf(Nodes));
            story.Check(result.ExitCode == 0, $"keva kv set says: {result.Errors}");
        }
    }

    private async Task NarrowAllLinksOfLeaderAsync()
    {
        var leader = await Cluster.LeaderAsync();
        var others = Cluster.AllBut(leader);
        story.Begin($"all links of the leader {leader.Name} drop large packets");
        Hosts.SetAround(LinkFault.Narrow, leader.Host);
        var status = await story.ExpectStatusAsync("whose network stalls", said => said.Advises("network") && said.Advises(leader.Name));
        story.Check(status?.Advises("disk") != true, "status blames a disk");
        await story.ExpectServiceAsync("in the fault", NewLeaderSeconds, others);
        await StopWhatStatusAllowsAsync(status, others);
        await HealAsync(others);
    }

    private async Task SlowDiskOfLeaderAsync()
    {
        var leader = await Cluster.LeaderAsync();
        story.Begin($"the disk of the leader {leader.Name} is slow");
        story.Disks.SetDelay(leader.Name, SlowSync);
        await story.ExpectAsync("its leaders move away", 30 + DetourSeconds, () => Eventually.BecomesTrueAsync(
            () => LeadsNothingAsync(leader), $"{leader.Name} leads no group", pause: Eventually.ProgramPollInterval));
        var status = await story.ExpectStatusAsync("whose disk is slow", said => said.Advises($"disk of {leader.Name}"));
        await story.ExpectServiceAsync("in the fault", DetourSeconds, Nodes);
        await StopWhatStatusAllowsAsync(status, Nodes);
        story.Disks.SetDelay(leader.Name, TimeSpan.Zero);
        await HealAsync(Nodes);
    }

    private async Task RollBackDirectoryAsync()
    {
        var (_, victim) = await LeaderAndFollowerAsync();
        var others = Cluster.AllBut(victim);
        var copy = victim.DataDirectory + "-old";
        story.Begin($"{victim.Name} starts from an old copy of its directory");
        victim.Pause();
        Assert.Equal(0, (await KevaProcess.RunAsync(["-a", victim.DataDirectory, copy], program: "cp")).ExitCode);
        victim.Resume();
        await WaitForHealthAsync();
        await story.RetireProbeAsync(victim);
        await victim.KillAsync();
        victim.Wipe();
        Directory.Move(copy, victim.DataDirectory);
        story.Start(victim);

        await story.ExpectStatusAsync(
            "that the directory is old", said => said.HasWarning("quarantined", victim) && said.Advises("empty directory and --join"));
        story.Check(!(await victim.Client.GetStaleAsync("key")).IsSuccess, $"{victim.Name} serves old data");
        await story.ExpectServiceAsync("in the fault", DetourSeconds, others);

        await victim.StopAsync();
        victim.Wipe();
        victim.Seeds = [others[0].PeerAddress];
        story.Start(victim);
        await victim.WaitUntilReadyAsync();
        await Nodes.WaitForMembersAsync(Nodes, voters: Nodes.Length);
        await victim.WaitForWholeSpacesAsync();
        await story.ExpectServiceAsync("while the node is replaced", DetourSeconds, others);
    }

    private async Task SlowAllDisksAsync()
    {
        story.Begin("all disks are slow");
        Array.ForEach(Nodes, node => story.Disks.SetDelay(node.Name, SlowSync / 2));

        // The cluster balances the leaders of its new parts in the first seconds. One slow disk would lose its leaders after 30 s.
        await Task.Delay(TimeSpan.FromSeconds(15));
        await ExpectLeaderChangesAsync(atMost: 0, () => Task.Delay(TimeSpan.FromSeconds(20)));
        story.Check(await AreLinksDirectAsync(), "a node uses a relay");
        await story.ExpectServiceAsync("in the fault", DetourSeconds, Nodes);
        Array.ForEach(Nodes, node => story.Disks.SetDelay(node.Name, TimeSpan.Zero));
    }

    private async Task FlapLinkAsync()
    {
        var (leader, follower) = await LeaderAndFollowerAsync();
        story.Begin($"the link between the leader {leader.Name} and {follower.Name} flaps");
        await ExpectLeaderChangesAsync(atMost: 1, async () =>
        {
            // Some cuts end before the nodes find a relay. One break is long enough for a return to the direct link.
            foreach (var (cut, whole) in new[] { (1, 1), (2, 2), (4, 8), (2, 1), (3, 3), (3, 3) })
            {
                Hosts.Set(leader.Host, follower.Host, LinkFault.Cut);
                await Task.Delay(TimeSpan.FromSeconds(cut));
                Hosts.Heal();
                await Task.Delay(TimeSpan.FromSeconds(whole));
            }
        });
        await story.ExpectServiceAsync("in the fault", DetourSeconds, Nodes);
    }

    private async Task ExpectLeaderChangesAsync(int atMost, Func<Task> fault)
    {
        string[] metrics = ["keva_server_leader_changes_seen_total", "keva_space_leader_changes_seen_total"];
        var before = await SumAsync(story.Hub, metrics);
        await fault();
        var changes = await SumAsync(story.Hub, metrics) - before;
        var line = string.Create(CultureInfo.InvariantCulture, $"{changes} changes of leader");
        output.WriteLine(line);
        story.Check(changes <= atMost || !TimeLimit.AreEnforced, line);
    }

    /// <summary>
    /// Of the nodes that status calls safe to stop, takes the one that the others need most. A pause is harder on them than a stop, and
    /// keeps the history for the node's watch.
    /// </summary>
    private async Task StopWhatStatusAllowsAsync(StatusOutput? status, NodeUnderTest[] serving)
    {
        var allowed = serving.Where(node => status is not null && status.MayStop.Contains(node.Name, StringComparer.Ordinal));
        if (allowed.MaxBy(node => (status!.Detours.Any(detour => detour.Relay == node.Name), node == story.Hub)) is { } stopped)
        {
            stopped.Pause();
            await story.ExpectServiceAsync($"without {stopped.Name}", NewLeaderSeconds, [.. serving.Except([stopped])]);
            stopped.Resume();
        }
    }

    private async Task HealAsync(NodeUnderTest[] serving)
    {
        Hosts.Heal();
        await WaitForHealthAsync();
        await story.ExpectServiceAsync("after the fault", DetourSeconds, serving);
    }

    private async Task WaitForHealthAsync()
    {
        await story.WaitForServiceAsync(Nodes);
        await Eventually.BecomesTrueAsync(AreLinksDirectAsync, "all links are direct", SpaceSteps.MaxWait, Eventually.ProgramPollInterval);
        await story.Hub.WaitUntilMembersServeAsync();
        await story.Hub.WaitForWholeSpacesAsync();
    }

    private async Task<bool> AreLinksDirectAsync() =>
        (await Task.WhenAll(Nodes.Select(node => SumAsync(node, "keva_network_peer_relayed")))).Sum() < 1;

    private async Task<(NodeUnderTest Leader, NodeUnderTest Follower)> LeaderAndFollowerAsync()
    {
        var leader = await Cluster.LeaderAsync();
        return (leader, Cluster.AllBut(leader)[^1]);
    }
}
