using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Failures;

/// <summary>Nodes that die as by <c>kill -9</c> and are started again, while clients work.</summary>
public sealed class CrashTests(ITestOutputHelper output)
{
    // Retain few log entries, so that a node that was down needs a snapshot.
    private static readonly string[] ShortLog = ["raft.retained-log-entries=100", "journal.checkpoint-interval=200ms"];

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    [Trait(Builds.Name, Builds.Both)]
    public async Task After_the_death_of_the_leader_another_node_leads_and_nothing_acknowledged_is_lost()
    {
        await using var scenario = await FaultScenario.StartAsync(output, settings: ElectionTimeouts.Quick);
        var leader = await scenario.Cluster.LeaderAsync();
        await leader.KillAsync();
        await scenario.WaitForOtherLeaderAsync(leader, scenario.Cluster.AllBut(leader));
        await scenario.Clients.WaitForMoreAsync(100);
        leader.Start();
        await scenario.AssertConsistentAsync();
    }

    [Theory]
    [InlineData("keva")]
    [InlineData("sql")]
    public async Task Acknowledged_writes_survive_a_crash_of_all_nodes(string journal)
    {
        await using var scenario = await FaultScenario.StartAsync(
            output,
            settings: [.. ElectionTimeouts.Quick, .. ShortLog, $"journal.plugin={journal}"],
            program: journal == "sql" ? KevaProcess.OrdinaryPath : null);
        await Task.WhenAll(scenario.Cluster.Nodes.Select(node => node.KillAsync()));
        scenario.Cluster.StartAll();
        await scenario.AssertConsistentAsync();
    }
}
