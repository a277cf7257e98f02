using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;
using Keva.Store;
using Keva.Store.Backups;

namespace Keva.Node.Backups.Moments;

/// <summary>
/// Chooses whose files to restore. After a loss, nodes that start with empty directories form a new cluster, and write the newest backups.
/// So age decides nothing.
/// </summary>
internal static class ClusterChoice
{
    /// <param name="id">The id that the user has named; null for none.</param>
    /// <param name="own">The id of the cluster that gets the keys, and then its former ids, newest first. Their files come first.</param>
    /// <param name="target">Chooses among the files of these ids.</param>
    /// <exception cref="BackupException">There is no such cluster, or the user must choose.</exception>
    public static ClusterFiles Choose(
        IBackupDisk disk, BackupCatalog catalog, string? id, IReadOnlyList<string>? own = null, RestoreTarget? target = null)
    {
        if (catalog.Clusters.Count == 0)
        {
            throw new BackupException($"{disk.Path} has no backup" + (catalog.Unreadable is [var problem, ..] ? $": {problem}" : ""));
        }

        if (id is not null)
        {
            return catalog.Clusters.FirstOrDefault(cluster => cluster.Id.Equals(id, StringComparison.OrdinalIgnoreCase))
                ?? throw Ask($"{disk.Path} has no files of that cluster", catalog.Clusters);
        }

        // A backup that cannot be read may be the only one with keys.
        if (catalog is { Clusters: [var only], Unreadable: [] })
        {
            return only;
        }

        var candidates = catalog.Clusters.Where(cluster => MayHaveKeys(disk, cluster)).ToArray();
        var preferred = (own ?? []).SelectMany(ownId => candidates.Where(cluster => cluster.Id == ownId))
            .OrderBy(cluster => !cluster.Backups.Any(backup => target?.Includes(backup.Moment) != false))
            .FirstOrDefault();
        return preferred ?? candidates switch
        {
            [var one] => one,
            [] => throw Ask($"no cluster in {disk.Path} has keys", catalog.Clusters),
            var several => throw Ask($"{disk.Path} has the keys of several clusters", several),
        };
    }

    public static bool MayHaveKeys(IBackupDisk disk, ClusterFiles cluster) =>
        cluster.Backups.Count == 0
        || cluster.Backups.Any(backup => backup.HasKeys || !backup.IsComplete)
        || cluster.Backups.DistinctBy(backup => backup.Description.Chain?.Id, StringComparer.Ordinal)
            .Any(first => MayWriteKeys(disk, cluster, first));

    private static bool MayWriteKeys(IBackupDisk disk, ClusterFiles cluster, StoredBackup first)
    {
        using var chain = new ChainReader(disk, cluster, first);
        while (chain.Read() is { } frame)
        {
            var changes = frame.Span;
            while (Change.TryRead(ref changes, out var change))
            {
                if (change.Kind == ChangeKind.Set && !SystemKeys.Contains(change.Key))
                {
                    return true;
                }
            }
        }

        return chain.Damage is not null;
    }

    private static BackupException Ask(string problem, IEnumerable<ClusterFiles> clusters) =>
        new($"{problem}. Name one with --cluster: {string.Join("; ", clusters.Select(Describe))}");

    private static string Describe(ClusterFiles cluster) => cluster.Backups is [var oldest, ..]
        ? $"{cluster.Id} (backups from {Moment.TextOf(oldest.Moment.Time)} to {Moment.TextOf(cluster.Backups[^1].Moment.Time)})"
        : $"{cluster.Id} (no backup)";
}
