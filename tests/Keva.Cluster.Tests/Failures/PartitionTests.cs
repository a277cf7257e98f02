using System.Diagnostics;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Failures;

/// <summary>
/// Network partitions between nodes, while clients still reach all nodes. A partition closes no connection, and data in flight arrives
/// after the partition heals.
/// </summary>
public sealed class PartitionTests(ITestOutputHelper output)
{
    // Longer than the longest election timeout.
    private static readonly TimeSpan Cut = TimeSpan.FromSeconds(2.5);

    [Fact]
    public async Task An_isolated_leader_steps_down_and_the_history_stays_linearizable()
    {
        await using var scenario = await FaultScenario.StartAsync(output, canBeCut: true, settings: ElectionTimeouts.Quick);
        var leader = await scenario.Cluster.LeaderAsync();
        scenario.Cluster.Network.Isolate(leader);
        var moment = Stopwatch.GetTimestamp();
        await scenario.WaitForOtherLeaderAsync(leader, scenario.Cluster.AllBut(leader));
        await scenario.Clients.GapAfterAsync(moment);
        await Eventually.BecomesTrueAsync(
            async () => (await leader.Client.ClusterAsync()).Leader is null, "the old leader has stepped down");
        scenario.Cluster.Network.Heal();
        await scenario.AssertConsistentAsync();
    }

    [Fact]
    public async Task An_isolated_follower_rejoins_without_causing_an_election()
    {
        await using var scenario = await FaultScenario.StartAsync(output, canBeCut: true);
        var leader = await scenario.Cluster.LeaderAsync();
        var follower = scenario.Cluster.AllBut(leader)[0];
        var term = (await leader.Client.ClusterAsync()).Term;
        scenario.Cluster.Network.Isolate(follower);
        await Eventually.BecomesTrueAsync(
            async () => (await follower.Client.ClusterAsync()).Leader is null, "the follower misses its leader");
        await scenario.Clients.WaitForMoreAsync(150);
        scenario.Cluster.Network.Heal();
        await scenario.AssertConsistentAsync();

        // The node asked for pre-votes (§9.6) first, and the nodes that had a leader refused.
        Assert.Equal(term, (await leader.Client.ClusterAsync()).Term);
    }

    [Fact]
    public async Task A_leader_that_can_send_but_not_receive_is_replaced()
    {
        await using var scenario = await FaultScenario.StartAsync(output, canBeCut: true, settings: ElectionTimeouts.Quick);
        var leader = await scenario.Cluster.LeaderAsync();
        var others = scenario.Cluster.AllBut(leader);
        Array.ForEach(others, other => scenario.Cluster.Network.CutOneWay(other, leader));
        var moment = Stopwatch.GetTimestamp();
        await scenario.WaitForOtherLeaderAsync(leader, others);
        await scenario.Clients.GapAfterAsync(moment);
        scenario.Cluster.Network.Heal();
        await scenario.AssertConsistentAsync();
    }

    [Fact]
    public async Task A_follower_that_can_send_but_not_receive_causes_no_election()
    {
        await using var scenario = await FaultScenario.StartAsync(output, canBeCut: true);
        var leader = await scenario.Cluster.LeaderAsync();
        var deaf = scenario.Cluster.AllBut(leader)[0];
        var term = (await leader.Client.ClusterAsync()).Term;
        Array.ForEach(scenario.Cluster.AllBut(deaf), other => scenario.Cluster.Network.CutOneWay(other, deaf));
        var cut = Stopwatch.GetTimestamp();
        await Eventually.BecomesTrueAsync(() => Stopwatch.GetElapsedTime(cut) >= Cut, "it has had the time to stand for election");
        scenario.Cluster.Network.Heal();
        await scenario.AssertConsistentAsync();
        Assert.Equal(term, (await leader.Client.ClusterAsync()).Term);
    }

    [Fact]
    public async Task The_majority_side_of_a_partition_elects_a_leader_and_the_minority_has_none()
    {
        await using var scenario = await FaultScenario.StartAsync(output, size: 5, canBeCut: true, settings: ElectionTimeouts.Quick);
        var leader = await scenario.Cluster.LeaderAsync();
        var minority = new[] { leader, scenario.Cluster.AllBut(leader)[0] };
        var majority = scenario.Cluster.AllBut(minority);
        scenario.Cluster.Network.Isolate(minority);
        var moment = Stopwatch.GetTimestamp();
        await scenario.WaitForOtherLeaderAsync(leader, majority);
        await scenario.Clients.GapAfterAsync(moment);
        await Eventually.BecomesTrueAsync(
            async () => (await Task.WhenAll(minority.Select(node => node.Client.ClusterAsync()))).All(view => view.Leader is null),
            "the minority has no leader");
        await scenario.Clients.WaitForMoreAsync(150);
        scenario.Cluster.Network.Heal();
        await scenario.AssertConsistentAsync();
    }
}
