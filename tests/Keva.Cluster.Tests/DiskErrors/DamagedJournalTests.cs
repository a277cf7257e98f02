using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.DiskErrors;

/// <summary>
/// One node's journal is corrupted while clients work. That node must not take part in elections with an incomplete journal. The other
/// nodes continue without it.
/// </summary>
public sealed class DamagedJournalTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public async Task A_node_refuses_to_start_while_its_journal_is_corrupted_or_truncated()
    {
        await using var scenario = await FaultScenario.StartAsync(output, settings: ElectionTimeouts.Quick);
        var node = scenario.Cluster.AllBut(await scenario.Cluster.LeaderAsync())[0];
        Assert.Equal(0, (await node.StopAsync()).ExitCode);
        using (var flipped = DamagedJournal.WithFlippedBit(node, "hot/"))
        {
            await AssertStaysOutAsync(scenario, node, flipped);
        }

        await node.WaitUntilReadyAsync();
        await scenario.Clients.WaitForMoreAsync(50);
        await node.KillAsync();
        using var shortened = DamagedJournal.WithTailCutOff(node, transactions: 3);
        await AssertStaysOutAsync(scenario, node, shortened);
        await scenario.AssertConsistentAsync();
    }

    private async Task AssertStaysOutAsync(FaultScenario scenario, NodeUnderTest node, DamagedJournal damaged)
    {
        node.Start();
        var end = await node.Process.WaitForEndAsync();
        Assert.Equal(1, end.ExitCode);
        var said = Assert.Single(end.ErrorLines, line => line.StartsWith("keva: ", StringComparison.Ordinal));
        output.WriteLine(said);
        Assert.Contains(damaged.FilePath, said, StringComparison.Ordinal);
        Assert.Contains("refuses to vote on a damaged journal", said, StringComparison.Ordinal);
        await scenario.Clients.WaitForMoreAsync(150);

        damaged.Restore();
        node.Start();
    }
}
