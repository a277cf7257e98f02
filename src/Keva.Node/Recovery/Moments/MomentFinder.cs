using Keva.Node.Copies;
using Keva.Node.Recovery.Backups;

namespace Keva.Node.Recovery.Moments;

/// <summary>How to get the state at a moment: from this backup, and this many frames of its chain.</summary>
internal sealed record RestorePoint(ClusterFiles Cluster, StoredBackup Backup, Moment Moment, long Frames)
{
    /// <summary>The damage that the search has met in other files.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>Every moment from <paramref name="From"/> to <paramref name="To"/> can be restored.</summary>
/// <param name="Damage">Why the span ends although its chain continues; null if it ends with the chain.</param>
internal sealed record RestorableSpan(StoredBackup First, Moment From, Moment To, string? Damage);

/// <summary>Finds out which moments the files of one cluster have, and chooses among the chains of its nodes.</summary>
/// <param name="onFrame">Called for each frame that was read, with its size. It may throw to stop the search.</param>
internal sealed class MomentFinder(IBackupDisk disk, ClusterFiles cluster, Action<int> onFrame)
{
    // No other chain can be much closer to a time than this.
    private static readonly TimeSpan CloseEnough = TimeSpan.FromSeconds(1);

    private IEnumerable<StoredBackup> Complete => cluster.Backups.Where(backup => backup.IsComplete);

    /// <summary>The complete backups of each chain. A backup without changes is a chain of its own.</summary>
    private IEnumerable<StoredBackup[]> Chains => Complete
        .GroupBy(backup => backup.Description.Chain?.Id ?? backup.File, StringComparer.Ordinal)
        .Select(chain => chain.ToArray());

    /// <exception cref="BackupException">The files lack that moment. The message names the nearest moments.</exception>
    public RestorePoint Find(RestoreTarget target)
    {
        List<Scan> scans = [];
        var starts = Chains.Select(chain => chain.LastOrDefault(backup => target.Includes(backup.Moment))).OfType<StoredBackup>();
        foreach (var start in starts.OrderByDescending(backup => backup.Moment.Revision))
        {
            scans.Add(ScanFrom(start, target));
            if (scans[^1] is { HasPassed: true } found && !(target.Time - found.Point.Moment.Time > CloseEnough))
            {
                break;
            }
        }

        var best = scans.OrderBy(scan => (scan.Point.Moment.Revision, scan.Damage is null, scan.Point.Moment.Time)).LastOrDefault();
        string[] damage = [.. scans.Select(scan => scan.Damage).OfType<string>()];
        return best is not null && Answers(best, scans, target)
            ? best.Point with { Warnings = damage }
            : throw Refusal(target, best?.Point.Moment, damage);
    }

    /// <summary>Reads all change files.</summary>
    public IEnumerable<RestorableSpan> ListSpans() => Chains.SelectMany(SpansOf).OrderBy(span => span.From.Time);

    private IEnumerable<RestorableSpan> SpansOf(StoredBackup[] chain)
    {
        for (var next = 0; next < chain.Length;)
        {
            var first = chain[next++];
            var scan = ScanFrom(first, RestoreTarget.Latest);
            var end = scan.Point.Moment;
            for (; next < chain.Length && chain[next].Moment.Revision <= end.Revision; next++)
            {
                end = chain[next].Moment.Revision == end.Revision && chain[next].Moment.Time > end.Time ? chain[next].Moment : end;
            }

            // A node deletes all changes of a backup to make room. That is no damage.
            yield return new RestorableSpan(first, first.Moment, end, scan.Point.Frames > 0 || next == chain.Length ? scan.Damage : null);
        }
    }

    private bool Answers(Scan best, List<Scan> scans, RestoreTarget target)
    {
        var moment = best.Point.Moment;
        if (target == RestoreTarget.Latest)
        {
            return best.Damage is null && scans.TrueForAll(scan => scan.RevisionBeyond <= moment.Revision);
        }

        // An idle cluster writes no changes, but a later backup with the same revision shows that it was idle.
        return scans.Exists(scan => scan.HasPassed)
            || Complete.Any(backup => backup.Moment.Revision == moment.Revision && backup.Moment.Time >= target.Time);
    }

    private Scan ScanFrom(StoredBackup start, RestoreTarget target)
    {
        var point = new RestorePoint(cluster, start, start.Moment, Frames: 0);
        if (target.Revision == start.Moment.Revision)
        {
            return new Scan(point, HasPassed: true);
        }

        using var chain = new ChainReader(disk, cluster, start);
        while (NextMoment(chain, start) is { } moment)
        {
            if (moment.Revision >= target.Revision)
            {
                // Another group's renewal that was answered before this revision was written may come with the next moment.
                var frames = chain.Frames;
                frames = NextMoment(chain, start) is null ? frames : chain.Frames;
                return new Scan(point with { Moment = moment with { Revision = target.Revision.Value }, Frames = frames }, HasPassed: true);
            }

            if (moment.Time > target.Time)
            {
                return new Scan(point, HasPassed: true);
            }

            point = point with { Moment = moment, Frames = chain.Frames };
        }

        return new Scan(point, HasPassed: point.Moment.Time == target.Time)
        {
            Damage = chain.Damage,
            RevisionBeyond = chain.Damage is null ? 0 : chain.FindRevisionBeyond(),
        };
    }

    /// <summary>Skips the moments from the time in which the backup was being opened.</summary>
    private Moment? NextMoment(ChainReader chain, StoredBackup start)
    {
        while (chain.Read() is { } frame)
        {
            onFrame(frame.Length);
            if (ChainReader.MomentIn(frame.Span) is { } moment && moment.Revision >= start.Moment.Revision)
            {
                return moment;
            }
        }

        return null;
    }

    private BackupException Refusal(RestoreTarget target, Moment? before, string[] damage)
    {
        var after = Complete.Select(backup => backup.Moment).FirstOrDefault(moment => !target.Includes(moment));
        var cause = damage is [var first, ..] ? $": {first}" : "";
        var nearest = (before, after) switch
        {
            (null, null) => $"The directory has no complete backup of the cluster {cluster.Id}",
            (null, _) => $"The oldest moment is {after}",
            (_, null) when damage.Length > 0 => $"The last good moment is {before}",
            (_, null) => $"The newest moment is {before}. The cluster may have been idle since: --until latest takes that moment",
            _ => $"The nearest moments are {before}, and {after}",
        };
        return new BackupException($"{target} cannot be restored{cause}. {nearest}");
    }

    /// <param name="Point">The last moment that the target includes.</param>
    /// <param name="HasPassed">Whether the chain reaches the target.</param>
    private sealed record Scan(RestorePoint Point, bool HasPassed)
    {
        public string? Damage { get; init; }

        /// <inheritdoc cref="ChainReader.FindRevisionBeyond"/>
        public long RevisionBeyond { get; init; }
    }
}
