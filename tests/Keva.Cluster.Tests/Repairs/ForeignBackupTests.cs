using Keva.Cluster.Tests.Harness;
using Keva.Node.Backups.Files;

namespace Keva.Cluster.Tests.Repairs;

/// <summary>A cluster is filled from a backup with long logs, overwrites its keys, and loses two of its three nodes.</summary>
public sealed class ForeignBackupTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 10).Select(number => $"key-{number}")];

    private readonly TemporaryDirectory directory = new();

    private string Backup => directory.Sub("ancestor.backup");

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_repair_prefers_a_foreign_backup_only_on_request_and_saves_the_replaced_replica()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 3, settings: ElectionTimeouts.Quick);
        var (survivor, ancestor) = await RestoreAndLoseAsync(cluster);
        await survivor.ChangeDirectoryAsync();
        survivor.Start();
        await survivor.WaitUntilReadyAsync();
        string[] repair = ["cluster", "repair", "--yes", "--backup", Backup, "--prefer-backup-of"];

        Assert.Contains("--yes", (await survivor.OperateAsync("restore", Backup, "--space", "part:0")).Errors, StringComparison.Ordinal);
        Assert.Equal(2, (await survivor.OperateAsync([.. repair, "0123456789abcdef"])).ExitCode);
        output.WriteLine(await survivor.DoAsync([.. repair, ancestor]));

        Assert.Equal("old", await survivor.ReadWhenServedAsync(Keys[0]));
        var aside = await Eventually.ResultOfAsync(
            () => Task.FromResult(Directory.GetFiles(survivor.DataDirectory, "replaced-group-*.backup").SingleOrDefault()),
            "the replica is set aside");
        Assert.All(await Task.WhenAll(Keys.Select(survivor.Client.DeleteAsync)), answer => Assert.True(answer.IsSuccess));
        await survivor.DoAsync("restore", aside, "--missing");
        Assert.All(await Task.WhenAll(Keys.Select(survivor.ReadWhenServedAsync)), value => Assert.Equal("new", value));
    }

    private static async Task SetAllAsync(NodeUnderTest node, string value) => Assert.All(
        await Task.WhenAll(Keys.Select(key => node.Client.SetAsync(key, value))), answer => Assert.True(answer.IsSuccess, answer.Text));

    /// <summary>Returns the stopped survivor, and the cluster id in the backup.</summary>
    private async Task<(NodeUnderTest Survivor, string Ancestor)> RestoreAndLoseAsync(ClusterUnderTest cluster)
    {
        await BackUpAncestorAsync();
        var survivor = cluster.Nodes[0];
        await survivor.DoAsync("restore", Backup, "--spread");
        await survivor.WaitUntilOwnReplicasServeAsync();
        await survivor.WaitForWholeSpacesAsync();
        await SetAllAsync(survivor, "new");

        // A backup puts all writes on the node's own disk.
        Assert.True((await survivor.Client.SendAsync(HttpMethod.Get, "/v1/backup")).IsSuccess);
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));

        await using var file = File.OpenRead(Backup);
        using var reader = new BackupReader(file, Backup);
        return (survivor, (await reader.BeginAsync(default)).ClusterId);
    }

    private async Task BackUpAncestorAsync()
    {
        await using var ancestor = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = ancestor.Nodes[0];

        // A part begins in the main group's term. The restarts put that term above those of the restored cluster's first elections.
        for (var restart = 0; restart < 3; restart++)
        {
            await node.KillAsync();
            node.Start();
            await node.WaitUntilReadyAsync();
        }

        await node.SpreadAsync(parts: 1);
        await node.WaitForEndOfMoveAsync();
        for (var round = 0; round < 20; round++)
        {
            await SetAllAsync(node, "old");
        }

        await node.DoAsync("backup", Backup);
    }
}
