using System.Diagnostics;
using System.Globalization;
using System.Net;
using Keva.Cluster.Tests.Backups;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Harness.History;
using Keva.Linearizability;

namespace Keva.Cluster.Tests.Released;

/// <summary>Two neighbouring releases run in one cluster, so that it can be upgraded node by node.</summary>
public sealed class NeighbourTests(ITestOutputHelper output)
{
    // Each release starts from checkpoints that the other one wrote.
    private static readonly string[] FrequentCheckpoints = ["journal.checkpoint-interval=1s"];

    /// <summary>Nobody uses a new command, so the command version stays.</summary>
    [FactIfCommit(Releases.Neighbour)]
    public async Task A_cluster_survives_a_rolling_upgrade_and_a_rolling_downgrade_under_load()
    {
        var before = await Releases.ProgramOfAsync(Releases.Neighbour);
        await using var scenario = await FaultScenario.StartAsync(output, settings: FrequentCheckpoints, program: before);
        var nodes = scenario.Cluster.Nodes;
        await nodes.WaitForActorClusterAsync();
        foreach (var program in new[] { null, before })
        {
            foreach (var node in nodes)
            {
                await ChangeProgramAsync(node, program);
                await nodes.WaitForActorClusterAsync();
                await CreateKeyAsync(node, $"by-{node.Name}-{program is null}", scenario.Clients.History);
            }
        }

        await scenario.AssertConsistentAsync();
        Assert.DoesNotContain(nodes, node => Directory.Exists(Path.Combine(node.DataDirectory, OldClusterTests.CopyName)));
        await ChangeProgramAsync(nodes[0], program: null);
        await AssertBothAskForTokensAsync(nodes[0], nodes[1]);
    }

    [FactIfCommit(Releases.Neighbour)]
    public async Task A_node_gets_the_stop_permit_under_a_leader_of_the_other_release()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, program: await Releases.ProgramOfAsync(Releases.Neighbour));
        var (present, earlier) = (cluster.Nodes[0], cluster.Nodes[1]);
        await ChangeProgramAsync(present, program: null);
        foreach (var (stopping, leader) in new[] { (present, earlier), (earlier, present) })
        {
            await cluster.MakeLeaderAsync(leader);

            Assert.Contains($"can spare {stopping.Name}", await stopping.DoAsync("cluster", "await-stop"), StringComparison.Ordinal);

            await Eventually.BecomesTrueAsync(
                async () =>
                {
                    var text = (await leader.Client.SendAsync(HttpMethod.Post, "/v1/cluster/stop-permit")).Text;
                    Assert.Contains("\"granted\":false", text, StringComparison.Ordinal);
                    return text.Contains($"\"holder\":\"{stopping.Name}\"", StringComparison.Ordinal);
                },
                $"{leader.Name} waits for {stopping.Name}");
            await ChangeProgramAsync(stopping, stopping.Program);
        }

        // The third node has heard of both stops, and must have understood every message.
        Assert.DoesNotContain("malformed", cluster.Nodes[2].Log, StringComparison.Ordinal);
    }

    [FactIfCommit(Releases.Neighbour)]
    public async Task A_new_node_saves_the_changes_of_older_nodes_and_the_older_release_reads_a_built_backup()
    {
        using var backups = new TemporaryDirectory();
        var before = await Releases.ProgramOfAsync(Releases.Neighbour);
        await using var cluster = await ClusterUnderTest.StartAsync(output, program: before);
        var (present, earlier, built) = (cluster.Nodes[0], cluster.Nodes[1], Path.Combine(cluster.DirectoryPath, "built.backup"));
        await present.StopAsync();
        present.Program = null;
        present.Start(ChangeSteps.SettingsFor(backups.Path));
        await cluster.WaitUntilReadyAsync();
        await present.WaitUntilChangesAreSavedAsync();

        await cluster.CreateSpacesAsync("shop/");
        await ChangeSteps.WaitForRevisionAsync(backups.Path, (await earlier.Client.SetAsync("shop/price", "10")).Revision);

        Assert.Equal("10", (await ChangeSteps.BuildAsync(backups.Path, "latest", built)).Keys["shop/price"]);
        Assert.Contains("set  10", await earlier.DoAsync("backup", "history", "shop/price"), StringComparison.Ordinal);
        Assert.Contains("set  10", await present.DoAsync("backup", "history", "shop/price"), StringComparison.Ordinal);
        var restored = await KevaProcess.RunAsync(["restore", built, "--working-directory", backups.Sub("node")], program: before);
        Assert.True(restored.ExitCode == 0, restored.Errors);
    }

    [FactIfCommit(Releases.Neighbour)]
    public async Task Each_release_restores_from_the_change_files_of_the_other()
    {
        string?[] programs = [await Releases.ProgramOfAsync(Releases.Neighbour), null];
        foreach (var (writer, reader) in programs.Zip(programs.Reverse()))
        {
            using var backups = new TemporaryDirectory();
            string[] settings = [.. ChangeSteps.SettingsFor(backups.Path), "backup.interval=2s"];
            await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings, program: writer);
            var node = cluster.Nodes[0];
            await node.WaitUntilChangesAreSavedAsync();
            await ChangeSteps.WaitForRevisionAsync(backups.Path, (await node.Client.SetAsync("price", "10")).Revision);
            var between = DateTime.UtcNow.ToString("o", CultureInfo.InvariantCulture);
            await Eventually.BecomesTrueAsync(() => Directory.GetFiles(backups.Path, "*.changes").Length > 0, "a file is finished");
            Assert.True((await node.Client.SetAsync("price", "20")).IsSuccess);
            Assert.Contains("set  20", await node.DoAsync("backup", "history", "price"), StringComparison.Ordinal);

            await node.StopAsync();

            // The restore must read on through the finished files.
            Array.ForEach([.. Directory.GetFiles(backups.Path, "*.backup").Order(StringComparer.Ordinal).Skip(1)], File.Delete);
            Assert.Equal("10", (await ChangeSteps.BuildAsync(backups.Path, between, backups.Sub("built"), reader)).Keys["price"]);
            Assert.Equal("20", (await ChangeSteps.BuildAsync(backups.Path, "latest", backups.Sub("built"), reader)).Keys["price"]);
        }
    }

    // The history must explain every revision.
    private static async Task CreateKeyAsync(NodeUnderTest node, string key, HistoryRecorder history)
    {
        var invoked = Stopwatch.GetTimestamp();
        var said = await node.DoAsync("kv", "set", key, "1", "--create", "--ttl", "1h");
        var revision = long.Parse(said.Split(' ')[1], CultureInfo.InvariantCulture);
        history.Record(Operation.Set(client: 0, key, value: 1, invoked, Stopwatch.GetTimestamp()) with { StoreRevision = revision });
    }

    private static async Task ChangeProgramAsync(NodeUnderTest node, string? program)
    {
        Assert.Equal(0, (await node.StopAsync()).ExitCode);
        node.Program = program;
        node.Start();
        await node.WaitUntilReadyAsync();
    }

    private static async Task AssertBothAskForTokensAsync(NodeUnderTest present, NodeUnderTest earlier)
    {
        string[] create = ["token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", present.DataDirectory];
        Assert.Equal(0, (await present.OperateAsync(create)).ExitCode);
        foreach (var node in new[] { present, earlier })
        {
            await Eventually.BecomesTrueAsync(
                async () => (await node.Client.GetAsync("any")).Status == HttpStatusCode.Unauthorized, $"{node.Name} asks for tokens");
        }
    }
}
