using System.Globalization;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Released;

namespace Keva.Cluster.Tests.Failures;

/// <summary>Nodes return with old copies of their directories. The tests follow the advice of status to a healthy cluster.</summary>
public sealed class OldDirectoryTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task A_node_with_an_old_directory_serves_nothing_until_it_is_replaced()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        await cluster.CreateSpacesAsync("space/");
        var leader = await cluster.LeaderAsync();
        var old = cluster.AllBut(leader)[0];
        await old.StopAsync();
        Copy(old);
        old.Start();
        await old.WaitUntilReadyAsync();
        await WriteAsync(leader, "kept", noticedBy: old);
        await old.StopAsync();

        RollBack(old);

        await AwaitAdviceAsync(old, leader, "old_directory", $"stop {old.Name}, move its directory away");
        Assert.Equal("not_ready", (await old.Client.GetStaleAsync("space/key")).Code);
        await old.StopAsync();
        await ReplaceAsync(old, leader);
        Assert.True((await old.Client.GetAsync("kept")).IsSuccess);
    }

    [FactOnLinux]
    public async Task The_only_node_with_lost_writes_keeps_them_and_ends_no_other_node()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var intact = await cluster.LeaderAsync();
        var (old, lagging) = (cluster.AllBut(intact)[0], cluster.AllBut(intact)[1]);
        await old.StopAsync();
        Copy(old);
        old.Start();
        await old.WaitUntilReadyAsync();
        await lagging.KillAsync();
        await WriteAsync(intact, "lost", noticedBy: intact);
        await Task.WhenAll(intact.KillAsync(), old.KillAsync());
        RollBack(old);
        lagging.Start();
        await Task.WhenAll(old.WaitUntilReadyAsync(), lagging.WaitUntilReadyAsync());

        for (var start = 0; start < 2; start++)
        {
            intact.Start();
            await AwaitAdviceAsync(intact, old, "history_differs", $"keep the directory of {intact.Name}");
            await intact.StopAsync();
        }

        var backup = Path.Combine(cluster.DirectoryPath, "lost.backup");
        var saved = await KevaProcess.RunAsync(["backup", backup, "--working-directory", intact.DataDirectory]);
        Assert.True(saved.ExitCode == 0, saved.Errors);
        Assert.Contains("the value of lost", await File.ReadAllTextAsync(backup), StringComparison.Ordinal);
        await ReplaceAsync(intact, old);
    }

    [FactOnLinux]
    public async Task A_node_does_not_join_a_history_that_has_used_its_term_again()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var lagging = await cluster.LeaderAsync();
        var (old, intact) = (cluster.AllBut(lagging)[0], cluster.AllBut(lagging)[1]);
        old.Pause();
        Copy(old);
        await lagging.KillAsync();
        old.Resume();
        await Eventually.BecomesTrueAsync(async () => (await intact.Client.SetAsync("key", "first")).IsSuccess, "there is a leader");
        await WriteAsync(intact, "key", noticedBy: intact);
        await Task.WhenAll(intact.KillAsync(), old.KillAsync());
        RollBack(old);
        lagging.Start();
        await Task.WhenAll(old.WaitUntilReadyAsync(), lagging.WaitUntilReadyAsync());
        for (var write = 0; write < 20; write++)
        {
            Assert.True((await old.Client.SetAsync("other", "second")).IsSuccess);
        }

        intact.Start();

        await AwaitAdviceAsync(intact, old, "history_differs", $"keep the directory of {intact.Name}");
    }

    [FactIfCommit(Releases.Neighbour)]
    public async Task Going_back_to_the_neighbouring_release_and_forward_again_causes_no_quarantine()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            output, settings: [Releases.NeighbourSetting, "raft.retained-log-entries=10", "journal.checkpoint-interval=200ms"]);
        var leader = await cluster.LeaderAsync();
        var node = cluster.AllBut(leader)[0];
        await node.StopAsync();

        foreach (var program in new[] { await Releases.ProgramOfAsync(Releases.Neighbour), null })
        {
            var before = await CommitIndexAsync(leader);
            await Eventually.BecomesTrueAsync(
                async () => (await leader.Client.SetAsync("key", new string('v', 10_000))).IsSuccess
                    && await CommitIndexAsync(leader) > before + 100
                    && (await Task.WhenAll(cluster.AllBut(node).Select(RetainedEntriesAsync))).Max() < 50,
                "the others trim their logs");
            node.Program = program;
            node.Start();
            await node.WaitUntilReadyAsync();
            await node.WaitForLogAsync("Installed the snapshot");
            await Eventually.BecomesTrueAsync(
                async () => (await node.OperateAsync("cluster", "transfer", node.Name)).ExitCode == 0, "it leads");
            await WriteAsync(node, "key", noticedBy: node);
            await Task.WhenAll(cluster.Nodes.Select(one => one.WaitUntilReadyAsync()));
            await node.StopAsync();
        }

        Assert.DoesNotContain(cluster.Nodes, one => one.Log.Contains("quarantine", StringComparison.Ordinal));
    }

    private static async Task<long> RetainedEntriesAsync(NodeUnderTest node) => long.Parse(
        (await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text.Split("\nkeva_server_log_entries ")[1].Split('\n')[0],
        CultureInfo.InvariantCulture);

    private static void Copy(NodeUnderTest node)
    {
        var copy = Directory.CreateDirectory(node.DataDirectory + ".copy").FullName;

        // A paused node still holds its lock.
        foreach (var file in Directory.GetFiles(node.DataDirectory).Where(file => Path.GetFileName(file) != "lock"))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }
    }

    private static void RollBack(NodeUnderTest node)
    {
        node.Wipe();
        Directory.Move(node.DataDirectory + ".copy", node.DataDirectory);
        node.Start();
    }

    private static async Task WriteAsync(NodeUnderTest leader, string key, NodeUnderTest noticedBy)
    {
        Assert.True((await leader.Client.SetAsync(key, $"the value of {key}")).IsSuccess);

        // The reported index may be a moment old, but a further write certainly exceeds it.
        var before = await CommitIndexAsync(leader);
        Assert.True((await leader.Client.SetAsync("further", "")).IsSuccess);
        await Eventually.BecomesTrueAsync(async () => await NotedIndexAsync(noticedBy) > before, $"{noticedBy.Name} notes the commit");
    }

    private static async Task<long> CommitIndexAsync(NodeUnderTest node) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Json.GetProperty("commit_index").GetInt64();

    // The file begins with the main group's last committed entry, as in "0:17@2".
    private static async Task<long> NotedIndexAsync(NodeUnderTest node) => long.Parse(
        (await File.ReadAllTextAsync(Path.Combine(node.DataDirectory, "committed"))).Split(':', '@')[1], CultureInfo.InvariantCulture);

    private static async Task ReplaceAsync(NodeUnderTest node, NodeUnderTest healthy)
    {
        Directory.Move(node.DataDirectory, node.DataDirectory + ".kept");
        node.Seeds = [healthy.PeerAddress];
        node.Start();
        await node.WaitUntilReadyAsync();
        await Eventually.BecomesTrueAsync(
            async () => (await healthy.HealthAsync()).GetProperty("problems").GetArrayLength() == 0, "the cluster is healthy");
    }

    private async Task AwaitAdviceAsync(NodeUnderTest node, NodeUnderTest healthy, string reason, string step)
    {
        await node.WaitForLogAsync("quarantined");
        await node.WaitUntilNotReadyAsync("--join");
        await Eventually.BecomesTrueAsync(
            async () => (await healthy.HealthAsync()).GetProperty("to_do")[0].GetString()!.StartsWith(step, StringComparison.Ordinal),
            $"{healthy.Name} gives the advice");
        var status = (await node.OperateAsync("cluster", "status")).Output;
        output.WriteLine(status);
        Assert.Contains(step, status, StringComparison.Ordinal);
        Assert.Equal("not_ready", (await node.Client.GetStaleAsync("key")).Code);
        var metrics = (await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text;
        Assert.Contains($"keva_server_quarantined{{reason=\"{reason}\"}} 1", metrics, StringComparison.Ordinal);
        Assert.True((await healthy.Client.SetAsync("key", "value")).IsSuccess);
    }
}
