using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Repairs;

/// <summary>An operator repairs a cluster from a node that had stopped early.</summary>
public sealed class LateSurvivorTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_repair_waits_for_a_survivor_that_runs_but_has_not_reached_the_recovered_cluster()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var (first, slow) = (cluster.Nodes[0], cluster.Nodes[1]);
        await cluster.CreateSpacesAsync("a/");
        await first.WriteToAllAsync(["a/"]);
        await Task.WhenAll(cluster.Running.Select(node => node.KillAsync()));
        await first.ChangeDirectoryAsync();
        first.Start();
        await first.WaitUntilReadyAsync();
        var recovered = (await first.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Json.GetProperty("cluster_id").GetString()!;
        await slow.ChangeDirectoryAsync("--into", recovered);

        // With a key of its own, the survivor cannot join through gossip.
        slow.Seeds = [first.PeerAddress];
        slow.Start($"gossip.encrypt-key={Convert.ToBase64String(new byte[32])}");
        await slow.WaitUntilLiveAsync();
        var repair = await first.OperateAsync("cluster", "repair", "--yes");

        Assert.Contains($"hear from {slow.Name}", repair.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Keva will", repair.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_from_a_backup_refuses_a_survivor_and_says_how_to_get_its_keys()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var (node, backup) = (cluster.Nodes[0], Path.Combine(cluster.DirectoryPath, "early.backup"));
        var (survivor, saved) = (Path.Combine(cluster.DirectoryPath, "survivor"), Path.Combine(cluster.DirectoryPath, "survivor.backup"));
        await node.DoAsync("backup", backup);
        await node.DoAsync("kv", "set", "late", "value");
        await node.KillAsync();
        Directory.Move(node.DataDirectory, survivor);
        var restore = await KevaProcess.RunAsync(
            "restore", backup, "--working-directory", node.DataDirectory, "--node-identity", node.Name);
        Assert.True(restore.ExitCode == 0, restore.Errors);
        node.Start();
        await node.WaitUntilReadyAsync();

        var repair = await node.OperateAsync("cluster", "repair", "--working-directory", survivor);

        Assert.Contains("keva backup FILE --working-directory DIRECTORY", repair.Errors, StringComparison.Ordinal);
        Assert.Equal(0, (await KevaProcess.RunAsync("backup", saved, "--working-directory", survivor)).ExitCode);
        await node.DoAsync("restore", saved, "--missing");
        Assert.Equal("value", await node.ReadWhenServedAsync("late"));
    }

    [Fact]
    public async Task A_replica_that_missed_a_move_must_be_restored_from_a_backup()
    {
        const int Keys = 5_000;
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, settings: ElectionTimeouts.Quick);
        var first = cluster.Nodes[0];
        await BulkLoad.RunAsync([first.UserPort], connections: 8, count: Keys, "value"u8.ToArray());
        await first.WriteToAllAsync(["a/"]);
        await first.DoAsync("spread", "a/", "--parts", "1", "--yes");
        var replicas = await cluster.ReplicasOfAsync("part:0");
        var (early, witness, backup) = (replicas[0], cluster.AllBut(replicas)[0], Path.Combine(cluster.DirectoryPath, "good.backup"));
        await early.ReadWhenServedAsync("a/probe");
        await witness.KillAndDetectAsync(early);
        await witness.WriteToAllAsync(["a/"]);
        await witness.DoAsync("spread", "bulk/", "--parts", "1", "--yes");
        await witness.DoAsync("backup", backup);
        await Task.WhenAll(replicas[1..].Select(node => node.KillAsync()));
        early.Start();
        await early.WaitUntilReadyAsync();
        await Task.WhenAll(replicas[1..].Select(node => witness.WaitForStatusAsync(node.Name, "failed")));

        Assert.Contains("the part 'part:0'", (await witness.Client.GetAsync("a/probe")).Text, StringComparison.Ordinal);
        Assert.Contains("1 of 1 part has NO QUORUM", (await witness.OperateAsync("cluster", "status")).Output, StringComparison.Ordinal);
        Assert.Contains("'part:0'", (await witness.OperateAsync("export", "--skip-unavailable")).Errors, StringComparison.Ordinal);
        await witness.DoAsync("cluster", "down-unreachable", "--force");
        Assert.Contains("missed keys", (await witness.OperateAsync("space", "rebuild", "--yes")).Errors, StringComparison.Ordinal);
        await cluster.Running.ToArray().RepairAsync(backup);

        Assert.Equal(Keys, (await witness.DoAsync("kv", "list", "bulk/")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        await witness.DoAsync("kv", "delete", "a/probe");
        await witness.DoAsync("kv", "set", BulkLoad.KeyOf(7), "later");
        await witness.DoAsync("restore", backup, "--space", "part:0", "--missing");
        Assert.Equal(("x", "later"), (await witness.ReadWhenServedAsync("a/probe"), await witness.ReadWhenServedAsync(BulkLoad.KeyOf(7))));
    }
}
