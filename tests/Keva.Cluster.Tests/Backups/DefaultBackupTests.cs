using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Journal.Directories;
using Keva.Node.Recovery.Executor;
using Keva.Raft;

namespace Keva.Cluster.Tests.Backups;

/// <summary>The backups that a node saves in its working directory. The harness turns them off for all other tests.</summary>
public sealed class DefaultBackupTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactIfMayMount]
    public async Task A_node_without_settings_undoes_a_mistake_and_its_backups_give_way_while_its_disk_is_full()
    {
        using var disk = new SmallDisk(mebibytes: 128);
        await using var node = new NodeUnderTest("host1", configFile: null, Path.Combine(disk.Path, "data"), ["backup.directory="]);
        var backups = Path.Combine(node.DataDirectory, "backups");
        node.Start();
        await node.WaitUntilReadyAsync();
        await AssertUndoesAsync(node, "price");
        Assert.Matches("(?m)^copy +none", (await node.OperateAsync("cluster", "status")).Output);

        disk.Fill();
        await Eventually.BecomesTrueAsync(() => Directory.GetFiles(backups).Length == 0, "the backups give way");
        await node.WaitForLogAsync("backup_failing");
        Assert.Equal("good", (await node.Client.GetAsync("price")).Text);

        disk.MakeSpace();
        await Eventually.BecomesTrueAsync(() => Directory.GetFiles(backups, "*.backup").Length > 0, "the node writes a backup again");
        await AssertUndoesAsync(node, "stock");
        output.WriteLine(node.Log);
    }

    [Fact]
    public async Task A_recovery_that_sets_the_working_directory_aside_leaves_the_backups_with_the_node()
    {
        var path = directory.Sub("data");
        WorkingDirectory.Open(path, "keva", new NodeId(1)).Dispose();
        var backup = Path.Combine(Directory.CreateDirectory(Path.Combine(path, "backups")).FullName, "only.backup");
        await File.WriteAllTextAsync(backup, "keys");

        await new RepairDirectory(path).ReplaceAsync(restore: null);

        Assert.Equal([backup], Directory.GetFiles(directory.Path, "*", SearchOption.AllDirectories));
    }

    /// <summary>The three values mostly share one saved moment.</summary>
    private async Task AssertUndoesAsync(NodeUnderTest node, string key)
    {
        await node.WaitUntilChangesAreSavedAsync();
        foreach (var value in new[] { "old", "good", "bad" })
        {
            Assert.True((await node.Client.SetAsync(key, value)).IsSuccess);
        }

        var history = (await node.DoAsync("backup", "history", key, "--format", "json")).Trim().Split('\n');
        var time = JsonElement.Parse(history[1]).GetProperty("time").GetString()!;
        await node.DoAsync("restore", "--until", time, "--key", key, "--yes", "--save", directory.Sub(key));

        Assert.Equal("good", (await node.Client.GetAsync(key)).Text);
    }
}
