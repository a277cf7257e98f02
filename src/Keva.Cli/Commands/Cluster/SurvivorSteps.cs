using Keva.Cli.Commands.Backups;
using Keva.Cli.Files;
using Keva.Cli.Printing;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Hosting;
using Keva.Node.Recovery.Offline;

namespace Keva.Cli.Commands.Cluster;

/// <summary>Changes the directory of a stopped survivor. A backup comes first, as a way back if the operator has chosen wrongly.</summary>
internal static class SurvivorSteps
{
    public static Task<StoppedNode> OpenAsync(string directory) =>
        Progress.ShowAsync("reading the node's log and checkpoint", () => StoppedNode.OpenAsync(directory));

    /// <summary>Makes a new cluster of the node. Returns the cluster's id, and the path of the backup if the node has spaces.</summary>
    public static async Task<(ClusterId Cluster, string? Backup)> RecoverAsync(StoppedNode node)
    {
        var cluster = new ClusterId(RandomId.Next());
        var backup = node.Survivor.Spaces.Any(space => space.Replica is { Keys: > 0 }) ? await BackUpAsync(node) : null;
        await Progress.ShowAsync("making a cluster of one", () => node.RecoverAsync(cluster, TimeProvider.System.GetUtcNow()));
        return (cluster, backup);
    }

    /// <summary>Makes a new cluster of the node, whose main group has the keys of a backup. Returns the cluster's id.</summary>
    public static async Task<ClusterId> RestoreMainAsync(StoppedNode node, string backupPath)
    {
        await BackUpAsync(node);
        var cluster = new ClusterId(RandomId.Next());
        await using var file = BackupFile.Open(backupPath);
        using var backup = new BackupReader(file, backupPath);
        var description = await backup.BeginAsync(CancellationToken.None);
        await Progress.ShowAsync(
            "making a cluster of one", () => node.RestoreMainAsync(backup, description, cluster, TimeProvider.System.GetUtcNow()));
        return cluster;
    }

    /// <summary>Prepares the node to join the cluster. Returns the path of the backup, if one was written.</summary>
    public static async Task<string?> AdoptAsync(string directory, ClusterId cluster)
    {
        // A node that is not admitted has been through an adoption already, so its backup exists and must not be replaced.
        string? backup = null;
        if (SurvivorAdoption.Check(directory, cluster).IsAdmitted)
        {
            using var node = await OpenAsync(directory);
            backup = await BackUpAsync(node);
        }

        using var held = StoppedDirectory.Open(directory);
        await SurvivorAdoption.RunAsync(held, cluster);
        return backup;
    }

    public static async Task<string> BackUpAsync(StoppedNode node)
    {
        var path = Path.Combine(node.DirectoryPath, $"before-recovery-{node.Survivor.Cluster}.backup");
        using var file = AtomicOutputFile.Create(path);
        await Progress.ShowAsync("writing a backup", () => DirectoryBackup.WriteAsync(node, file.Content, CancellationToken.None));
        file.Complete();
        return path;
    }
}
