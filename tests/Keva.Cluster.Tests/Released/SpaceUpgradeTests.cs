using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>A cluster with spaces is upgraded node by node, as UPGRADES.md says.</summary>
public sealed class SpaceUpgradeTests(ITestOutputHelper output)
{
    [FactIfCommit(Releases.Neighbour)]
    public async Task A_rolling_upgrade_of_five_spaces_and_spread_keys_loses_no_write()
    {
        string[] spaces = [.. Enumerable.Range(1, 5).Select(number => $"s{number:d2}/")];
        var older = await Releases.ProgramOfAsync(Releases.Neighbour);
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, RequestTimeouts.Patient, program: older);
        await cluster.CreateSpacesAsync(spaces);
        await cluster.Nodes[0].DoAsync("spread", "users/", "--parts", "3", "--yes");
        spaces = [.. spaces, "users/"];

        await using var load = new WriteLoad([.. spaces.Select(space => $"{space}load")], cluster.Nodes)
        {
            PauseAfterWrite = TimeSpan.FromMilliseconds(250),
        };

        foreach (var node in cluster.Nodes)
        {
            await Eventually.BecomesTrueAsync(
                async () => (await cluster.Nodes[0].StatusAdviceAsync()).MayGoOn,
                $"{node.Name} may stop",
                pause: Eventually.ProgramPollInterval);
            await node.StopAsync();
            await cluster.AllBut(node)[0].WriteToAllAsync(spaces);
            node.Program = null;
            node.Start();
            await node.WaitUntilReadyAsync();
        }

        // The way back is open, even after a crash.
        await RestartAfterCrashAsync(cluster.Nodes[^1], older);
        await cluster.Nodes[^1].WriteToAllAsync(spaces);

        await cluster.Nodes[0].WaitForWholeSpacesAsync();

        // Today's program loads what the previous release has left in a crash.
        await RestartAfterCrashAsync(cluster.Nodes[^1], program: null);
        await Eventually.BecomesTrueAsync(
            async () => (await cluster.Nodes[0].OperateAsync("cluster", "upgrade")).ExitCode == 0,
            "all members can read the latest version",
            pause: Eventually.ProgramPollInterval);
        await cluster.Nodes[0].WriteToAllAsync(spaces);
        await RestartAfterCrashAsync(cluster.Nodes[^1], program: null);
        await cluster.Nodes[0].WaitForWholeSpacesAsync();
        await load.StopAsync();
        await load.AssertAllThereAsync(cluster.Nodes[^1]);
    }

    private static async Task RestartAfterCrashAsync(NodeUnderTest node, string? program)
    {
        await node.KillAsync();
        node.Program = program;
        node.Start();
        await node.WaitUntilReadyAsync();
    }
}
