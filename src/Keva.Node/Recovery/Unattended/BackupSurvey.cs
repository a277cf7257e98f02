using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Transfer;

namespace Keva.Node.Recovery.Unattended;

/// <summary>What a node has found in its backup directories.</summary>
/// <param name="Newest">The newest state of the lost cluster that can be read; null if there is none.</param>
/// <param name="Problem">Why the backups may have had a later state; null if all files can be read.</param>
internal sealed record BackupFindings(IReadOnlyList<SavedCluster> Saved, BuiltState? Newest, string? Problem);

/// <summary>A backup that was built from a directory's files.</summary>
/// <param name="Fits">Whether the node has the memory for all keys.</param>
/// <param name="Warnings">What the files may have had beyond this state.</param>
internal sealed record BuiltState(BackupDescription Description, bool Fits, IReadOnlyList<string> Warnings);

/// <summary>Reads a node's backup directories after a loss. Every method may block.</summary>
/// <param name="maxBytes">How much data the node can hold.</param>
/// <param name="createScratchFile">Creates a file that vanishes when it is closed.</param>
internal sealed class BackupSurvey(IReadOnlyList<IBackupDisk> disks, long maxBytes, Func<Stream> createScratchFile)
{
    private const int MaxClusters = 4;

    // A key takes about this much more memory than its record in a backup.
    private const int KeyOverhead = 48;

    private (IReadOnlyList<string> Wanted, (string, long)[] Files, BackupFindings Findings)? last;

    // The successor's files keep changing, and a build reads all keys.
    private Build? lastBuild;

    /// <param name="wanted">A cluster and its former clusters, the latest first. Their newest state is built and checked.</param>
    public async Task<BackupFindings> RunAsync(IReadOnlyList<string> wanted, CancellationToken cancellation)
    {
        List<SavedCluster> saved = [];
        try
        {
            var files = disks.SelectMany(disk => disk.List(prefix: "")).ToArray();
            if (last is { } known && known.Wanted.SequenceEqual(wanted, StringComparer.Ordinal) && known.Files.SequenceEqual(files))
            {
                return known.Findings;
            }

            string? unreadable = null;
            List<ClusterFiles> clusters = [];
            foreach (var disk in disks)
            {
                var catalog = await BackupCatalog.ReadAsync(disk, cancellation);
                if (unreadable is null && catalog.Unreadable is [var first, ..])
                {
                    unreadable = first;
                }

                saved.AddRange(catalog.Clusters.Where(cluster => ClusterChoice.MayHaveKeys(disk, cluster)).Select(Describe));
                clusters.AddRange(catalog.Clusters);
            }

            var needed = FindNeededClusters(wanted, clusters);
            var namesOfLost = clusters.Where(cluster => needed.Contains(cluster.Id)).SelectMany(NamesOf).ToHashSet(StringComparer.Ordinal);
            var filesOfLost = Array.FindAll(files, file => namesOfLost.Contains(file.Name));
            if (lastBuild is null || !lastBuild.Files.SequenceEqual(filesOfLost))
            {
                var (state, problem) = await BuildAsync(wanted, Stream.Null, cancellation);
                lastBuild = new Build(filesOfLost, state, problem);
            }

            var findings = new BackupFindings(Latest(), lastBuild.State, unreadable ?? lastBuild.Problem);
            last = (wanted, files, findings);
            return findings;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return new BackupFindings(Latest(), Newest: null, exception.Message);
        }

        SavedCluster[] Latest() =>
            [.. saved.OrderByDescending(one => one.At).DistinctBy(one => one.Id, StringComparer.Ordinal).Take(MaxClusters)];
    }

    /// <summary>
    /// Writes a backup with the newest state of each Raft group that can be read. The state is null if these clusters have no backup.
    /// The problem names a file that may have a later state.
    /// </summary>
    /// <param name="wanted">A cluster and its former clusters, the latest first.</param>
    /// <exception cref="IOException">The files contradict each other, or the target cannot be written.</exception>
    public async Task<(BuiltState? State, string? Problem)> BuildAsync(
        IReadOnlyList<string> wanted, Stream target, CancellationToken cancellation)
    {
        List<(IBackupDisk Disk, ClusterFiles Files)> sources = [];
        foreach (var disk in disks)
        {
            var catalog = await BackupCatalog.ReadAsync(disk, cancellation);
            sources.AddRange(catalog.Clusters.Select(files => (disk, files)));
        }

        var needed = FindNeededClusters(wanted, sources.ConvertAll(source => source.Files));
        sources.RemoveAll(source => !needed.Contains(source.Files.Id));
        var (whole, problem) = await BuildWholeAsync(sources, target, cancellation);
        var (partials, damage) = await FindPartialsAsync(sources, whole?.Description.Revision ?? -1, cancellation);
        problem ??= damage;
        if (partials.Count == 0)
        {
            return (whole, problem);
        }

        if (whole is not null && partials[0].Backup.Description.FindLayout() is null)
        {
            return (whole, problem ?? DescribeOlderPartial(partials[0], whole.Description));
        }

        var (combined, skipped) = await CombineAsync(sources, partials, target, cancellation);
        return (combined, problem ?? skipped);
    }

    /// <summary>Like <see cref="BuildAsync"/>. Returns the file, or closes it and fails.</summary>
    public async Task<Stream> BuildIntoAsync(IReadOnlyList<string> wanted, Stream file, CancellationToken cancellation)
    {
        try
        {
            var (state, _) = await BuildAsync(wanted, file, cancellation);
            return state is not null ? file : throw new BackupException($"the backups of the cluster {wanted[0]} are gone");
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    private static void Empty(Stream target)
    {
        target.SetLength(0);
        target.Position = 0;
    }

    private static string DescribeOlderPartial(PartialBackup partial, BackupDescription whole) =>
        $"{Path.Combine(partial.Disk.Path, partial.Backup.File)} is newer than the last complete state, "
        + $"{new Moment(whole.Revision, whole.TakenAt)}. But it lacks a space or a part, and its release did not record which keys that "
        + "group had. You can restore its keys after the recovery (keva restore FILE --prefix PREFIX --replace)";

    /// <summary>Returns the intact partial backups after the revision, the newest first, and any damage that may hide a state.</summary>
    private static async Task<(List<PartialBackup> Intact, string? Damage)> FindPartialsAsync(
        List<(IBackupDisk Disk, ClusterFiles Files)> sources, long revision, CancellationToken cancellation)
    {
        List<PartialBackup> intact = [];
        string? damage = null;
        var partials = sources.SelectMany(source => source.Files.Backups, (source, backup) => new PartialBackup(source.Disk, backup))
            .Where(one => !one.Backup.IsComplete && one.Backup.Moment.Revision > revision)
            .OrderByDescending(one => one.Backup.Description.Recency);
        foreach (var partial in partials)
        {
            // An earlier backup helps only if it has a group that all later ones lack.
            var later = intact.Select(one => one.Backup.Description);
            var adds = intact.Count == 0 || partial.Backup.Description.HasGroupMissingFrom(later);
            if (!adds)
            {
                continue;
            }

            try
            {
                await VerifyAsync(partial, cancellation);
                intact.Add(partial);
            }
            catch (BackupException exception)
            {
                damage ??= exception.Message;
            }
        }

        return (intact, damage);
    }

    private static async Task VerifyAsync(PartialBackup partial, CancellationToken cancellation)
    {
        await using var file = partial.Disk.OpenRead(partial.Backup.File);
        using var reader = new BackupReader(file, partial.Backup.File);
        await reader.BeginAsync(cancellation);
        while (await reader.ReadAsync(cancellation) is not null)
        {
            // The reader verifies the backup at its end.
        }
    }

    private static Candidate? FindNewest(List<(IBackupDisk Disk, ClusterFiles Files)> sources, CancellationToken cancellation)
    {
        List<Candidate> candidates = [];
        foreach (var (disk, files) in sources.Where(source => HasCompleteBackup(source.Files)))
        {
            try
            {
                var point = new MomentFinder(disk, files, _ => cancellation.ThrowIfCancellationRequested()).Find(RestoreTarget.Latest);
                candidates.Add(new Candidate(disk, point, Problem: null));
            }
            catch (UnrestorableException exception) when (exception.LastGood is { } point)
            {
                candidates.Add(new Candidate(disk, point, exception.Message));
            }
        }

        var problem = candidates.Find(candidate => candidate.Problem is not null)?.Problem;
        var newest = candidates.MaxBy(candidate => (candidate.Point.Moment.Revision, candidate.Point.Moment.Time));
        return newest is null ? null : newest with { Problem = problem };
    }

    /// <summary>
    /// The wanted clusters, up to the first one with a complete backup. While a group has been down since a recovery, all new backups lack
    /// that group, but they have the newest state of the other groups.
    /// </summary>
    private static HashSet<string> FindNeededClusters(IReadOnlyList<string> wanted, List<ClusterFiles> found)
    {
        var needed = new HashSet<string>(StringComparer.Ordinal);
        foreach (var id in wanted)
        {
            needed.Add(id);
            if (found.Exists(files => files.Id == id && HasCompleteBackup(files)))
            {
                break;
            }
        }

        return needed;
    }

    private static bool HasCompleteBackup(ClusterFiles cluster) => cluster.Backups.Any(backup => backup.IsComplete);

    private static IEnumerable<string> NamesOf(ClusterFiles cluster) =>
        cluster.Backups.Select(backup => backup.File).Concat(cluster.Changes.Select(file => file.ToString()));

    private static SavedCluster Describe(ClusterFiles cluster) =>
        new(cluster.Id, cluster.Backups.Select(backup => backup.Moment.Time.ToUnixTimeSeconds()).DefaultIfEmpty().Max());

    private bool Fits(long keys, long bytes) => bytes + (keys * KeyOverhead) <= maxBytes;

    /// <summary>Writes the newest state that has all Raft groups. The state is null if there is no complete backup.</summary>
    private async Task<(BuiltState? State, string? Problem)> BuildWholeAsync(
        List<(IBackupDisk Disk, ClusterFiles Files)> sources, Stream target, CancellationToken cancellation)
    {
        string? damage = null;
        var damagedRevision = 0L;
        while (FindNewest(sources, cancellation) is { } newest)
        {
            using var builder = new BackupBuilder(newest.Disk, newest.Point, static _ => { });
            try
            {
                var built = await builder.BuildAsync(target, cancellation);
                var state = new BuiltState(built, Fits(builder.Keys, builder.Bytes), newest.Point.Warnings);
                var isOlderThanDamaged = built.Revision < damagedRevision;
                return (state, isOlderThanDamaged ? damage : newest.Problem);
            }
            catch (BackupException exception)
            {
                // An earlier backup and its changes often lead to the same state.
                damage ??= exception.Message;
                damagedRevision = Math.Max(damagedRevision, newest.Point.Moment.Revision);
                sources = sources.ConvertAll(source => (source.Disk, source.Files.Without(newest.Point.Backup)));
                Empty(target);
            }
        }

        return (null, damage);
    }

    /// <summary>Replaces the target's content with the partial backups. The groups that they lack come from the complete state.</summary>
    private async Task<(BuiltState State, string? Problem)> CombineAsync(
        List<(IBackupDisk Disk, ClusterFiles Files)> sources, List<PartialBackup> partials, Stream target, CancellationToken cancellation)
    {
        List<Stream> files = [];
        List<BackupReader> readers = [];
        try
        {
            foreach (var (disk, backup) in partials)
            {
                files.Add(disk.OpenRead(backup.File));
                readers.Add(new BackupReader(files[^1], backup.File));
            }

            // Otherwise the search for the complete state would warn that the partial backups are not used.
            var complete = sources.ConvertAll(source =>
                (source.Disk, source.Files with { Backups = [.. source.Files.Backups.Where(backup => backup.IsComplete)] }));
            files.Add(createScratchFile());
            var (whole, _) = await BuildWholeAsync(complete, files[^1], cancellation);
            if (whole is not null)
            {
                files[^1].Position = 0;
                readers.Add(new BackupReader(files[^1], "the last complete state"));
            }

            Empty(target);
            var combined = await CombinedBackupWriter.WriteAsync(readers, target, cancellation);
            var state = new BuiltState(combined.Description, Fits(combined.Keys, combined.Bytes), whole?.Warnings ?? []);
            return (state, combined.Skipped is [var skipped, ..] ? skipped : null);
        }
        finally
        {
            readers.ForEach(reader => reader.Dispose());
            files.ForEach(file => file.Dispose());
        }
    }

    private sealed record Build((string, long)[] Files, BuiltState? State, string? Problem);

    private sealed record PartialBackup(IBackupDisk Disk, StoredBackup Backup);

    private sealed record Candidate(IBackupDisk Disk, RestorePoint Point, string? Problem);
}
