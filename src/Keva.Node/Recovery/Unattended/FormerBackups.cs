using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Transfer;

namespace Keva.Node.Recovery.Unattended;

/// <summary>Looks for the keys of a former cluster, before a node without data founds a new one.</summary>
internal static class FormerBackups
{
    /// <summary>Returns a clause that says which directory has keys, or may have some; null if none has. May block.</summary>
    public static async Task<string?> FindAsync(IEnumerable<IBackupDisk> disks)
    {
        foreach (var disk in disks)
        {
            if (await FindAsync(disk) is { } finding)
            {
                return finding;
            }
        }

        return null;
    }

    private static async Task<string?> FindAsync(IBackupDisk disk)
    {
        try
        {
            var catalog = await BackupCatalog.ReadAsync(disk, CancellationToken.None);
            if (catalog.Clusters.LastOrDefault(cluster => ClusterChoice.MayHaveKeys(disk, cluster)) is { } newest)
            {
                return $"{disk.Path} has backups with keys of the cluster {newest.Id}";
            }

            return catalog.Unreadable is [var problem, ..] ? DescribeUnreadable(disk, problem) : null;
        }
        catch (DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return DescribeUnreadable(disk, exception.Message);
        }
    }

    private static string DescribeUnreadable(IBackupDisk disk, string problem) =>
        $"{disk.Path} may have backups with keys that this node cannot read ({problem})";
}
