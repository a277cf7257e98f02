using System.Net;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Store.Commands;

namespace Keva.Cluster.Tests.Released;

/// <summary>A cluster below the lowest command version that today's program serves rises to that version, and keeps a way back.</summary>
public sealed class OldClusterTests(ITestOutputHelper output)
{
    /// <summary>The folder with the copy of the old files, as the manual names it.</summary>
    internal const string CopyName = "before-upgrade";

    private const int OldVersion = 6;
    private const string InSpace = "space/key";

    [FactIfCommit(Releases.Neighbour)]
    public async Task New_nodes_wait_beside_a_node_of_the_older_release_until_the_operator_upgrades_the_cluster()
    {
        await using var cluster = await StartOldClusterAsync();
        var (first, second, older) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await RestartAsync(first, program: null);
        await first.WaitForLogAsync("keva cluster upgrade");
        await second.WriteToAllAsync(["", "space/"]);

        // The new nodes are a majority now, and still leave the version alone.
        await RestartAsync(second, program: null);
        await second.WaitForLogAsync("keva cluster upgrade");
        await older.WriteToAllAsync([""]);
        Assert.Equal(OldVersion, await CommandVersionAsync(older));
        foreach (var node in new[] { first, second })
        {
            Assert.Contains("keva cluster upgrade", await node.NotReadyReasonAsync(), StringComparison.Ordinal);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await node.Client.SetAsync("key", "other")).Status);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await node.Client.GetStaleAsync("key")).Status);
        }

        Assert.Matches("to do .*keva cluster upgrade", (await first.OperateAsync("cluster", "status")).Output);
        await older.DoAsync("cluster", "upgrade");

        await cluster.WaitUntilReadyAsync();
        await first.WriteToAllAsync(["", "space/"]);
        await AssertHasKeysAsync(first, CommandVersions.Floor);
    }

    [FactIfCommit(Releases.Neighbour)]
    public async Task A_waiting_node_with_the_longest_log_lets_a_node_of_the_older_release_serve()
    {
        await using var cluster = await StartOldClusterAsync();
        var (lost, lagging, waiting) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await RestartAsync(waiting, program: null);
        await waiting.WaitForLogAsync("keva cluster upgrade");
        await lagging.KillAsync();
        await Eventually.BecomesTrueAsync(async () => (await lost.Client.SetAsync("later", "value")).IsSuccess, "two nodes commit");

        await lost.KillAsync();
        lagging.Start();

        await Eventually.BecomesTrueAsync(async () => (await lagging.Client.GetAsync("later")).Text == "value", "the older node serves");
        Assert.Equal(OldVersion, await CommandVersionAsync(lagging));
    }

    [FactIfCommit(Releases.Neighbour)]
    public async Task A_majority_raises_the_version_and_the_older_release_opens_the_copies_of_the_old_files()
    {
        await using var cluster = await StartOldClusterAsync();
        var (upgraded, late) = (cluster.Nodes[..2], cluster.Nodes[2]);
        var before = late.Program;
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));

        // The copy must neither take other people's files, nor fail on them.
        File.CreateSymbolicLink(Path.Combine(upgraded[0].DataDirectory, "dangling"), "missing");

        // A start that reaches no majority makes a copy, too. The older release then writes more, so that copy is outdated.
        Start(upgraded[0], program: null);
        await upgraded[0].WaitForLogAsync(CopyOf(upgraded[0]));
        Assert.Equal(0, (await upgraded[0].StopAsync()).ExitCode);
        Array.ForEach(upgraded, node => Start(node, before));
        await cluster.WaitUntilReadyAsync();
        Assert.True((await upgraded[0].Client.SetAsync("later", "value")).IsSuccess);
        await Task.WhenAll(upgraded.Select(node => node.KillAsync()));

        string[] filesBefore = [.. new DirectoryInfo(upgraded[0].DataDirectory).GetFiles().Select(file => file.Name)];
        Array.ForEach(upgraded, node => Start(node, program: null));
        await cluster.WaitUntilReadyAsync();
        await AssertHasKeysAsync(upgraded[0], CommandVersions.Floor);
        Assert.True((await upgraded[0].Client.SetAsync("key", "new")).IsSuccess);

        string[] withoutData = ["lock", "lock.pid", "journal.db-reserve", "dangling"];
        Assert.DoesNotContain(
            filesBefore,
            name => !withoutData.Contains(name)
                && !name.EndsWith("-shm", StringComparison.Ordinal)
                && !name.EndsWith("-wal", StringComparison.Ordinal)
                && !File.Exists(Path.Combine(CopyOf(upgraded[0]), name)));

        // A further start must not touch the copy.
        await RestartAsync(upgraded[0], program: null);
        await cluster.WaitUntilReadyAsync();
        await Task.WhenAll(upgraded.Select(node => node.KillAsync()));

        // Only the first node can have the key that was written later.
        GoBack(upgraded[0]);
        Start(upgraded[0], before);
        Start(late, before);
        await cluster.WaitUntilReadyAsync();
        await AssertHasKeysAsync(late, OldVersion);
        Assert.Equal("value", (await late.Client.GetAsync("later")).Text);
    }

    [FactIfCommit(Releases.Neighbour)]
    public async Task A_node_with_the_SQL_journal_keeps_its_first_copy_and_the_older_release_opens_it()
    {
        var before = await Releases.ProgramOfAsync(Releases.Neighbour);
        string[] settings = ["journal.plugin=sql", "journal.checkpoint-interval=1h"];
        await using var cluster = new ClusterUnderTest(output, size: 1, settings, program: before);
        var node = cluster.Nodes[0];
        node.Start(FormattableString.Invariant($"cluster.command-version={OldVersion}"));
        await node.WaitUntilReadyAsync();
        Assert.True((await node.Client.SetAsync("key", "old")).IsSuccess);

        // The native program has no SQL journal.
        foreach (var expected in new[] { "old", "new" })
        {
            await node.KillAsync();
            Start(node, KevaProcess.OrdinaryPath);
            await node.WaitUntilReadyAsync();
            Assert.Equal((CommandVersions.Floor, expected), (await CommandVersionAsync(node), (await node.Client.GetAsync("key")).Text));
            Assert.True((await node.Client.SetAsync("key", "new")).IsSuccess);
        }

        await node.KillAsync();
        GoBack(node);
        Start(node, before);
        await node.WaitUntilReadyAsync();
        Assert.Equal((OldVersion, "old"), (await CommandVersionAsync(node), (await node.Client.GetAsync("key")).Text));
    }

    [FactIfCommit(Releases.Neighbour)]
    public async Task A_recovery_of_old_data_keeps_copies_that_the_older_release_opens()
    {
        await using var cluster = await StartOldClusterAsync();
        var (recovered, adopted) = (cluster.Nodes[0], cluster.Nodes[1]);
        var before = recovered.Program;
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        string[] recover = ["cluster", "recover", "--format", "json", "--working-directory"];

        await KevaProcess.RunAsync([.. recover, recovered.DataDirectory]);
        Assert.False(Directory.Exists(CopyOf(recovered)));
        var made = await KevaProcess.RunAsync([.. recover, recovered.DataDirectory, "--yes"]);
        Assert.True(made.ExitCode == 0, made.Errors);
        var id = JsonElement.Parse(made.Output).GetProperty("new_cluster").GetString()!;
        var prepared = await KevaProcess.RunAsync([.. recover, adopted.DataDirectory, "--yes", "--into", id]);
        Assert.True(prepared.ExitCode == 0, prepared.Errors);

        // The second node starts with an empty log, which must not replace its copy.
        NodeUnderTest[] survivors = [recovered, adopted];
        Array.ForEach(survivors, node => Start(node, program: null));
        await cluster.WaitUntilReadyAsync();
        await Task.WhenAll(survivors.Select(node => node.KillAsync()));

        Array.ForEach(survivors, GoBack);
        Array.ForEach(survivors, node => Start(node, before));
        await cluster.WaitUntilReadyAsync();
        await AssertHasKeysAsync(adopted, OldVersion);
    }

    [FactIfMayMount]
    public async Task Without_room_for_the_copy_a_node_says_so_and_waits()
    {
        using var disk = new SmallDisk(mebibytes: 192);
        var groups = await ReleasedData.UnpackAsync(Releases.PathOf("1a7bae7", ReleasedData.FileName), disk.Path);
        await using var cluster = new ClusterUnderTest(
            output, settings: ElectionTimeouts.Quick, directoryOf: name => Path.Combine(disk.Path, name));
        var (first, second) = (cluster.Nodes[0], cluster.Nodes[1]);
        var leeway = Path.Combine(disk.Path, "leeway");
        await File.WriteAllBytesAsync(leeway, new byte[8 << 20]);
        disk.Fill();
        File.Delete(leeway);

        first.Start();
        second.Start();
        await first.WaitForLogAsync("waits until the disk has room");
        await second.WaitForLogAsync("waits until the disk has room");
        Assert.False(Directory.Exists(CopyOf(first)));
        Assert.Equal(0, (await second.StopAsync()).ExitCode);

        disk.MakeSpace();
        second.Start();
        await cluster.WaitUntilReadyAsync();
        Assert.True(File.Exists(Path.Combine(CopyOf(first), "journal.db")));
        await ExpectedKey.AssertAllAsync(first, groups[0].Keys.TakeLast(10), key => first.Client.GetAsync(key));
    }

    private static string CopyOf(NodeUnderTest node) => Path.Combine(node.DataDirectory, CopyName);

    /// <summary>Does what UPGRADES.md says.</summary>
    private static void GoBack(NodeUnderTest node)
    {
        var aside = node.DataDirectory + ".new";
        Directory.Move(node.DataDirectory, aside);
        Directory.Move(Path.Combine(aside, CopyName), node.DataDirectory);
    }

    private static void Start(NodeUnderTest node, string? program)
    {
        node.Program = program;
        node.Start();
    }

    private static async Task RestartAsync(NodeUnderTest node, string? program)
    {
        Assert.Equal(0, (await node.StopAsync()).ExitCode);
        Start(node, program);
    }

    private static async Task<int> CommandVersionAsync(NodeUnderTest node) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Json.GetProperty("command_version").GetInt32();

    private static async Task AssertHasKeysAsync(NodeUnderTest node, int version)
    {
        Assert.Equal(version, await CommandVersionAsync(node));
        Assert.Equal("old", (await node.Client.GetAsync("key")).Text);
        await Eventually.BecomesTrueAsync(async () => (await node.Client.GetAsync(InSpace)).Text == "old", "the space has its key");
    }

    private async Task<ClusterUnderTest> StartOldClusterAsync()
    {
        var program = await Releases.ProgramOfAsync(Releases.Neighbour);
        var cluster = new ClusterUnderTest(output, settings: ElectionTimeouts.Quick, program: program);
        try
        {
            foreach (var node in cluster.Nodes)
            {
                node.Start(FormattableString.Invariant($"cluster.command-version={OldVersion}"));
            }

            await cluster.WaitUntilReadyAsync();
            await cluster.CreateSpacesAsync("space/");
            Assert.True((await cluster.Nodes[0].Client.SetAsync("key", "old")).IsSuccess);
            Assert.True((await cluster.Nodes[0].Client.SetAsync(InSpace, "old")).IsSuccess);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }
}
