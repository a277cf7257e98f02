using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Transfer;

namespace Keva.Node.Backups.Moments;

/// <summary>How to get the state at a moment: from this backup, and this many frames of its chain.</summary>
internal sealed record RestorePoint(ClusterFiles Cluster, StoredBackup Backup, Moment Moment, long Frames)
{
    /// <summary>The target that gives exactly this state again, with the same renewals, whatever files are added.</summary>
    public RestoreTarget Name { get => field ?? RestoreTarget.Exactly(Moment); init; }

    /// <summary>Whether a <see cref="MarkedTime"/> has named the revision.</summary>
    public bool IsMarked { get; init; }

    /// <summary>What the user must know about this state, and about the files that the search has met.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>A state in a chain, and what the chain proves about it.</summary>
/// <param name="CurrentUntil">The state has every write that was answered before this time.</param>
/// <param name="IsVague">Whether that time is only a guess, as with the files of release 1.1.0.</param>
internal sealed record SavedState(RestorePoint Point, DateTimeOffset CurrentUntil, bool IsVague)
{
    public Moment Moment => Point.Moment;

    public string Node => Point.Backup.Description.Node;

    /// <summary>Null for the last state that can be read.</summary>
    public Moment? Next { get; init; }

    /// <summary>Of the last state: why the chain cannot be read further; null if it ends here.</summary>
    public string? Damage { get; init; }

    /// <inheritdoc cref="ChainReader.FindRevisionBeyond"/>
    public long RevisionBeyond { get; init; }

    /// <inheritdoc cref="ChainReader.FindCutFile"/>
    public ChangeFileName? CutFile { get; init; }

    /// <summary>Whether the state has no write that began after the time, and every write that was answered shortly before.</summary>
    public bool Proves(DateTimeOffset time) => !IsVague && Moment.Time <= time && time - CurrentUntil <= MomentRecord.MaxLag;
}

/// <summary>The complete backups of one chain, with their changes. A backup without changes is a chain of its own.</summary>
/// <param name="backups">In the order of the chain.</param>
/// <param name="onFrame">Called for each frame that was read, with its size. It may throw to stop the search.</param>
internal sealed class SavedChain(IBackupDisk disk, ClusterFiles cluster, StoredBackup[] backups, Action<int> onFrame)
{
    private SavedState? end;

    public IReadOnlyList<StoredBackup> Backups => backups;

    public StoredBackup First => backups[0];

    public string Node => First.Description.Node;

    /// <summary>The last state after the last backup.</summary>
    public SavedState End => end ?? Read(backups[^1]).Last();

    public static SavedChain[] AllOf(IBackupDisk disk, ClusterFiles cluster, Action<int> onFrame) =>
    [
        .. cluster.Backups.Where(backup => backup.IsComplete)
            .OrderBy(backup => (backup.Moment.Revision, backup.Description.Chain?.File))
            .GroupBy(backup => backup.Description.Chain?.Id ?? backup.File, StringComparer.Ordinal)
            .Select(chain => new SavedChain(disk, cluster, [.. chain], onFrame)),
    ];

    /// <summary>Returns the revisions that a <see cref="MarkedTime"/> names in this chain.</summary>
    /// <param name="trustsClock">Reads only the files around the time. If the node's clock has jumped, the time may be in any file.</param>
    public IEnumerable<MarkedRevisions> FindMarked(DateTimeOffset time, bool trustsClock)
    {
        // A moment that was recorded while a backup was being opened may belong to the changes on either side of that backup.
        var saved = MarkedTime.WithoutMark(time);
        var last = Math.Max(0, Array.FindLastIndex(backups, backup => backup.Moment.Time <= saved));
        var positions = trustsClock ? [last, last - 1, last + 1] : Enumerable.Range(0, backups.Length);
        foreach (var position in positions.Where(at => at >= 0 && at < backups.Length))
        {
            var start = backups[position];
            var following = backups.ElementAtOrDefault(position + 1)?.Moment.Revision;
            var before = start.Moment.Revision - 1;
            foreach (var state in Read(start))
            {
                if (state.Moment.Time == saved && MarkedTime.RevisionsOf(time, before, state.Moment.Revision).Any())
                {
                    yield return new MarkedRevisions(start, before, state.Moment.Revision);

                    // If the backup lies within the moment, the moment's earlier revisions follow the backup before it.
                    if (before > start.Moment.Revision)
                    {
                        yield break;
                    }

                    break;
                }

                before = state.Moment.Revision;
                if (trustsClock ? state.Point.Frames > 0 && state.Moment.Time > saved : before > following)
                {
                    break;
                }
            }
        }
    }

    /// <summary>Returns the backup's own state, and then all later states of the chain.</summary>
    public IEnumerable<SavedState> Read(StoredBackup start)
    {
        using var reader = new ChainReader(disk, cluster, start);
        var point = new RestorePoint(cluster, start, start.Moment, Frames: 0);

        // The clock may have been set back while the backup was being opened.
        var begun = start.Description.TakenAt < start.Moment.Time ? start.Description.TakenAt : start.Moment.Time;
        var state = new SavedState(point, begun, IsVague: start.Description.Chain is null);
        var hasProofs = false;
        while (reader.Read() is { } frame)
        {
            onFrame(frame.Length);
            var record = MomentRecord.In(frame.Span);
            hasProofs |= record?.CurrentAt is not null;

            // Skip the moments from the time in which the backup was being opened.
            if (record?.Revision >= start.Moment.Revision)
            {
                var next = new Moment(record.Revision, record.Time);
                yield return state with { Next = next, CurrentUntil = Prolong(state, record), IsVague = !hasProofs };
                var current = record.CurrentAt ?? DateTimeOffset.FromUnixTimeSeconds(record.Time.ToUnixTimeSeconds() - 1);
                state = new SavedState(new(cluster, start, next, reader.Frames), current, IsVague: !hasProofs);
            }
        }

        state = state with
        {
            Damage = reader.Damage,
            RevisionBeyond = reader.Damage is null ? 0 : reader.FindRevisionBeyond(),
            CutFile = reader.FindCutFile(expectsEndMark: hasProofs),
        };
        if (start == backups[^1])
        {
            end = state;
        }

        yield return state;
    }

    /// <summary>A backup's own state is not prolonged: the moment before it may stem from another setting of the clock.</summary>
    private static DateTimeOffset Prolong(SavedState state, MomentRecord next)
    {
        if (state.Point.Frames > 0 && next.PreviousUntil is { } until && until > state.CurrentUntil)
        {
            return until;
        }

        return state.CurrentUntil;
    }
}

/// <summary>The range of one chain in which a <see cref="MarkedTime"/> names revisions.</summary>
/// <param name="Start">The backup that these revisions follow.</param>
internal sealed record MarkedRevisions(StoredBackup Start, long After, long UpTo);
