using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Growing;

/// <summary>
/// The procedures of the manual on five nodes, while clients write to every space. Each step waits only for what the
/// manual says to wait for.
/// </summary>
public abstract class SpaceProcedureTests(ITestOutputHelper output, int spaceCount)
{
    private string[] Spaces { get; } = [.. Enumerable.Range(1, spaceCount).Select(number => $"s{number:d2}/")];

    [Fact]
    public async Task Spaces_lose_no_write_while_nodes_are_restarted_or_replaced_or_removed()
    {
        await using var cluster = await StartAsync();
        await using var load = Load(cluster);
        var nodes = cluster.Nodes;
        foreach (var node in nodes)
        {
            await node.StopAsync();
            node.Start();
            await node.WaitUntilReadyAsync(SpaceSteps.MaxWait);
        }

        // Each node loses its disk. Only some of them are removed before they return.
        foreach (var (number, node) in nodes.Index())
        {
            var other = cluster.AllBut(node)[0];
            await node.KillAsync();
            node.Wipe();
            if (number % 2 == 1)
            {
                await other.WaitForStatusAsync(node.Name, "failed");
                await other.DoAsync("cluster", "down", node.Name);
            }

            node.Seeds = [other.PeerAddress];
            node.Start();
            await node.WaitUntilReadyAsync(SpaceSteps.MaxWait);
        }

        await nodes[0].WriteToAllAsync(Spaces);
        await nodes.WaitForMembersAsync(nodes, voters: 5);
        await nodes[4].DoAsync("cluster", "leave");
        await nodes[0].DoAsync("cluster", "remove", nodes[3].Name);
        await nodes[2].DoAsync("cluster", "leave", "--yes");
        await nodes[1].DoAsync("cluster", "leave", "--yes");

        await nodes[0].WriteToAllAsync(Spaces);
        await load.StopAsync();
        await load.AssertAllThereAsync(nodes[0]);
        output.WriteLine($"{load.Acknowledged.Count} writes were acknowledged");
    }

    [Fact]
    public async Task With_one_or_two_nodes_down_the_advice_never_endangers_the_quorum_of_a_group()
    {
        await using var cluster = await StartAsync();
        await using var load = Load(cluster);
        var witness = cluster.Nodes[^1];
        Assert.Equal("safe: stopping any one at a time", (await witness.AdviceAsync()).Remedy[^1]);

        foreach (var victim in cluster.Nodes[..2])
        {
            await witness.KillAndDetectAsync(victim);
            var groups = (await witness.SpacesAsync())
                .Select(space => ReportedAdvice.TextsOf(space, "members"))
                .Append([.. cluster.Nodes.Select(node => node.Name)])
                .ToArray();
            var running = cluster.Running.Select(node => node.Name).ToArray();
            var serving = groups.Where(group => IsMajority(group, running));
            var needed = running.Where(name => serving.Any(group => !IsMajority(group, running.Except([name])))).ToArray();

            // While a space elects a new leader, the advice is to stop no node at all.
            await Eventually.BecomesTrueAsync(
                async () => (await SafeAdviceAsync(witness, needed))
                    .All(advice => needed.All(name => advice.Remedy[^1].Contains(name, StringComparison.Ordinal))),
                $"the advice names {string.Join(", ", needed)}",
                pause: Eventually.ProgramPollInterval);
        }

        // The advice is to start both nodes again. Whoever removes them instead is stopped.
        var refused = await witness.OperateAsync("cluster", "down-unreachable", "--yes");
        Assert.Equal((1, 2), (refused.ExitCode, refused.ErrorLines.Count()));
        Assert.InRange((await witness.DoAsync("cluster", "status")).Length, 1, 4_000);
        Array.ForEach(cluster.Nodes[..2], node => node.Start());
        await witness.WaitForWholeSpacesAsync();

        // With one node down for good, the advice is to remove it. Afterwards any one node may stop.
        await witness.KillAndDetectAsync(cluster.Nodes[0]);
        await witness.DoAsync("cluster", "down", cluster.Nodes[0].Name);
        await Eventually.BecomesTrueAsync(
            async () => (await witness.StatusAdviceAsync()).MayGoOn, "a node may stop", SpaceSteps.MaxWait, Eventually.ProgramPollInterval);
        await cluster.Nodes[1].KillAsync();
        await witness.WriteToAllAsync(Spaces);
        await load.StopAsync();
        await load.AssertAllThereAsync(witness);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Release)]
    public async Task A_backup_under_load_restores_one_space_and_a_whole_cluster_with_every_earlier_write()
    {
        await using var cluster = await StartAsync();
        var (nodes, file) = (cluster.Nodes, Path.Combine(cluster.DirectoryPath, "nightly.backup"));
        await using var before = Load(cluster);
        await before.WaitForMoreAsync(400);
        await before.StopAsync();
        await using (var during = Load(cluster, "later", Spaces[1..]))
        {
            await nodes[1].DoAsync("backup", file);
            await RunAsync("backup", "check", file);
            await nodes[1].DoAsync("space", "delete", Spaces[0], "--yes");
            await nodes[1].DoAsync("restore", file, "--space", Spaces[0]);
            await during.StopAsync();
            await during.AssertAllThereAsync(nodes[2]);
            await before.AssertAllThereAsync(nodes[2]);
        }

        await Task.WhenAll(nodes.Select(node => node.KillAsync()));
        Array.ForEach(nodes, node => node.Wipe());
        await RunAsync("restore", file, "--working-directory", nodes[0].DataDirectory, "--node-identity", nodes[0].Name);
        await using var after = Load(cluster, "after");
        await StartOneByOneAsync(nodes[0], nodes);
        await nodes[^1].WaitForWholeSpacesAsync();

        await nodes[^1].WriteToAllAsync(Spaces);
        await after.StopAsync();
        await before.AssertAllThereAsync(nodes[^1]);
        await after.AssertAllThereAsync(nodes[^1]);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Release)]
    public async Task The_recovery_procedure_restores_every_space_after_three_nodes_are_lost()
    {
        await using var cluster = await StartAsync();
        var (nodes, file) = (cluster.Nodes, Path.Combine(cluster.DirectoryPath, "nightly.backup"));
        await using var before = Load(cluster);
        await before.WaitForMoreAsync(400);
        await before.StopAsync();
        await using var during = Load(cluster, "later");
        await nodes[0].DoAsync("backup", file);
        var withoutSurvivor = (await nodes[0].SpacesAsync())
            .Where(space => !ReportedAdvice.TextsOf(space, "members").Intersect([nodes[0].Name, nodes[1].Name]).Any())
            .Select(space => space.GetProperty("prefix").GetString()!)
            .ToArray();
        await Task.WhenAll(nodes.Select(node => node.KillAsync()));
        Array.ForEach(nodes[2..], node => node.Wipe());

        using var recovered = JsonDocument.Parse(
            await RunAsync("cluster", "recover", "--working-directory", nodes[0].DataDirectory, "--yes", "--format", "json"));
        var id = recovered.RootElement.GetProperty("new_cluster").GetString()!;
        await RunAsync("cluster", "recover", "--working-directory", nodes[1].DataDirectory, "--into", id, "--yes");
        await StartOneByOneAsync(nodes[0], nodes[..2]);
        var rebuilt = await nodes[0].OperateAsync("space", "rebuild", "--yes");
        output.WriteLine(rebuilt.Output + rebuilt.Errors);
        foreach (var space in withoutSurvivor)
        {
            await nodes[0].DoAsync("restore", file, "--space", space);
        }

        await StartOneByOneAsync(nodes[0], nodes[2..]);
        await nodes[^1].WaitForWholeSpacesAsync();
        await nodes[^1].WriteToAllAsync(Spaces);
        await before.AssertAllThereAsync(nodes[^1]);
    }

    private static async Task<string> RunAsync(params string[] command)
    {
        var result = await KevaProcess.RunAsync(command);
        Assert.True(result.ExitCode == 0, result.Errors);
        return result.Output;
    }

    private static async Task StartOneByOneAsync(NodeUnderTest first, NodeUnderTest[] nodes)
    {
        foreach (var node in nodes)
        {
            node.Seeds = node == first ? [] : [first.PeerAddress];
            node.Start();
            await node.WaitUntilReadyAsync(SpaceSteps.MaxWait);
        }
    }

    private static bool IsMajority(string[] group, IEnumerable<string> running) => group.Intersect(running).Count() > group.Length / 2;

    private WriteLoad Load(ClusterUnderTest cluster, string name = "load", string[]? spaces = null) =>
        new([.. (spaces ?? Spaces).Select(space => space + name), name], cluster.Nodes)
        {
            PauseAfterWrite = TimeSpan.FromMilliseconds(250),
        };

    /// <summary>The advice of the command and of the node. Fails if either allows to stop a node that a group needs.</summary>
    private async Task<ReportedAdvice[]> SafeAdviceAsync(NodeUnderTest witness, string[] needed)
    {
        var (status, mayGoOn) = await witness.StatusAdviceAsync();
        Assert.False(mayGoOn);
        ReportedAdvice[] both = [status, ReportedAdvice.Of(await witness.HealthAsync())];
        foreach (var advice in both)
        {
            output.WriteLine(advice.ToString());
            Assert.InRange(advice.Survives, -2, 0);
            Assert.Empty(advice.MayStop.Intersect(needed));
        }

        return both;
    }

    private async Task<ClusterUnderTest> StartAsync()
    {
        var cluster = await ClusterUnderTest.StartAsync(output, size: 5, settings: ElectionTimeouts.Quick);
        try
        {
            await cluster.CreateSpacesAsync(Spaces);
            await cluster.Nodes[^1].WaitForWholeSpacesAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public sealed class WithFiveSpaces(ITestOutputHelper output) : SpaceProcedureTests(output, spaceCount: 5);

    [Collection(nameof(WholeMachine))]
    [Trait(Tier.Name, Tier.Search)]
    public sealed class WithTwentySpaces(ITestOutputHelper output) : SpaceProcedureTests(output, spaceCount: 20);
}
