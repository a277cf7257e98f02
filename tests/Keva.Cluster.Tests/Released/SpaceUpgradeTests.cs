using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Released;

/// <summary>A cluster with spaces is upgraded node by node, as UPGRADES.md says.</summary>
public sealed class SpaceUpgradeTests(ITestOutputHelper output)
{
    private const string FirstWithSpaces = Releases.Release0_3;
    private const string FirstWithOneOrder = Releases.Release0_5;
    private const string WithoutFastHash = Releases.Release1_0;

    [FactIfCommit(Releases.Neighbour)]
    public Task A_rolling_upgrade_of_five_spaces_and_spread_keys_loses_no_write() =>
        UpgradeAsync(Releases.Neighbour, count: 5, spread: "users/");

    [FactIfCommit(WithoutFastHash)]
    [Trait(Tier.Name, Tier.Release)]
    public Task A_rolling_upgrade_that_changes_the_hash_of_records_loses_no_write() =>
        UpgradeAsync(WithoutFastHash, count: 2, spread: "users/");

    [FactIfCommit(FirstWithOneOrder)]
    [Trait(Tier.Name, Tier.Release)]
    public Task A_rolling_upgrade_with_spread_keys_and_one_order_loses_no_write() =>
        UpgradeAsync(FirstWithOneOrder, count: 2, spread: "users/");

    [FactIfCommit(FirstWithSpaces)]
    [Trait(Tier.Name, Tier.Release)]
    public Task A_rolling_upgrade_from_the_first_release_with_spaces_loses_no_write() => UpgradeAsync(FirstWithSpaces, count: 3);

    [FactIfCommit(FirstWithSpaces)]
    [Trait(Tier.Name, Tier.Search)]
    public Task A_rolling_upgrade_of_twenty_spaces_from_the_first_release_with_spaces_loses_no_write() =>
        UpgradeAsync(FirstWithSpaces, count: 20);

    private async Task UpgradeAsync(string release, int count, string? spread = null)
    {
        string[] spaces = [.. Enumerable.Range(1, count).Select(number => $"s{number:d2}/")];
        var older = await Releases.ProgramOfAsync(release);
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, RequestTimeouts.Patient, program: older);
        await cluster.CreateSpacesAsync(spaces);
        if (spread is not null)
        {
            await cluster.Nodes[0].DoAsync("spread", spread, "--parts", "3", "--yes");
            spaces = [.. spaces, spread];
        }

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

        // After an upgrade from 1.0 or earlier, each group has records with both kinds of hash. A node must load them after a crash.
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
