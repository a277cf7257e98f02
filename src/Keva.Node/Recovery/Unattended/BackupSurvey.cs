using Keva.Node.Recovery.Backups;
using Keva.Node.Recovery.Moments;

namespace Keva.Node.Recovery.Unattended;

/// <summary>What the backups in a node's sight have.</summary>
/// <param name="Problem">Why they cannot be used; null if they can.</param>
internal sealed record BackupFindings(IReadOnlyList<SavedCluster> Saved, SavedOffer? Offer, string? Problem);

/// <summary>Reads the backup directories of a node that has no leader. Every method may block.</summary>
/// <param name="maxBytes">How much data the node can hold.</param>
internal sealed class BackupSurvey(IReadOnlyList<IBackupDisk> disks, long maxBytes)
{
    private const int MaxClusters = 4;

    // A key takes about this much more memory than its record in a backup.
    private const int KeyOverhead = 48;

    private (string? Lost, (string, long)[] Files, BackupFindings Findings)? last;

    /// <param name="lost">The cluster whose newest state is built and checked; null for none.</param>
    public async Task<BackupFindings> RunAsync(string? lost, CancellationToken cancellation)
    {
        List<SavedCluster> saved = [];
        try
        {
            var files = disks.SelectMany(disk => disk.List(prefix: "")).ToArray();
            if (last is { } known && known.Lost == lost && known.Files.SequenceEqual(files))
            {
                return known.Findings;
            }

            string? problem = null;
            foreach (var disk in disks)
            {
                var catalog = await BackupCatalog.ReadAsync(disk, cancellation);
                problem ??= catalog.Unreadable is [var first, ..] ? first : null;
                saved.AddRange(catalog.Clusters.Where(cluster => ClusterChoice.MayHaveKeys(disk, cluster)).Select(Describe));
            }

            var offer = lost is null ? null : await BuildAsync(lost, Stream.Null, cancellation);
            last = (lost, files, new BackupFindings(Latest(), offer, problem));
            return last.Value.Findings;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return new BackupFindings(Latest(), Offer: null, exception.Message);
        }

        SavedCluster[] Latest() =>
            [.. saved.OrderByDescending(one => one.At).DistinctBy(one => one.Id, StringComparer.Ordinal).Take(MaxClusters)];
    }

    /// <summary>Writes a backup of the cluster's newest state. Returns null if there is no complete backup of the cluster.</summary>
    /// <exception cref="IOException">The files are damaged, or contradict each other.</exception>
    public async Task<SavedOffer?> BuildAsync(string cluster, Stream target, CancellationToken cancellation)
    {
        List<(IBackupDisk Disk, RestorePoint Point)> points = [];
        foreach (var disk in disks)
        {
            points.AddRange(
                from files in (await BackupCatalog.ReadAsync(disk, cancellation)).Clusters
                where files.Id == cluster && files.Backups.Any(backup => backup.IsComplete)
                select (disk, new MomentFinder(disk, files, _ => cancellation.ThrowIfCancellationRequested()).Find(RestoreTarget.Latest)));
        }

        if (points.Count == 0)
        {
            return null;
        }

        var newest = points.MaxBy(one => one.Point.Moment.Revision);
        using var builder = new BackupBuilder(newest.Disk, newest.Point, static _ => { });
        var built = await builder.BuildAsync(target, cancellation);
        return new SavedOffer(built.Revision, built.Main ?? new(0, 0), Fits: builder.Bytes + (builder.Keys * KeyOverhead) <= maxBytes);
    }

    private static SavedCluster Describe(ClusterFiles cluster) =>
        new(cluster.Id, cluster.Backups.Select(backup => backup.Moment.Time.ToUnixTimeSeconds()).DefaultIfEmpty().Max());
}
