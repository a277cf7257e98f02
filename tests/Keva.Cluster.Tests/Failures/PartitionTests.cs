using System.Diagnostics;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Failures;

/// <summary>
/// Network partitions between nodes, while clients still reach all nodes. A partition closes no connection, and data in flight arrives
/// after the partition heals.
/// </summary>
public sealed class PartitionTests(ITestOutputHelper output)
{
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
}
