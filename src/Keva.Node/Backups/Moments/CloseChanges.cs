using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Transfer;
using Keva.Store;
using Keva.Store.Backups;

namespace Keva.Node.Backups.Moments;

/// <summary>The keys that an undo makes what they were.</summary>
/// <param name="IsOneKey">Whether only the key that equals the prefix counts.</param>
internal sealed record UndoneKeys(byte[] Prefix, bool IsOneKey);

/// <summary>Finds out whether the keys of an undo have changed close to its time.</summary>
/// <param name="onFrame">Called for each frame that was read, with its size. It may throw to stop the search.</param>
internal sealed class CloseChanges(IBackupDisk disk, ClusterFiles cluster, UndoneKeys undone, Action<int> onFrame)
{
    private readonly KeyInterval keys = undone.IsOneKey ? KeyInterval.ForKey(undone.Prefix) : KeyInterval.ForPrefix(undone.Prefix);

    /// <summary>Usually an expiry does not count, because no undo brings an expired key back.</summary>
    public bool CountsExpiries { get; init; }

    /// <summary>
    /// Returns the revisions of the states that the keys may have had at the time, oldest first. The files tell the state only if there is
    /// one such revision.
    /// </summary>
    /// <param name="point">The oldest state that the cluster may have had at the time.</param>
    public List<long> FindStates(DateTimeOffset time, TimeSearch search, RestorePoint point)
    {
        var oldest = point.Moment.Revision;
        var newest = Math.Max(oldest, search.HighestPossible);

        // A time from a history that has lost its last digits is the time of a moment. It could mean any change in that moment.
        var mayBeCutShort = search.Readings.Any(state => state.Moment.Time == MarkedTime.WithoutMark(time));
        if (oldest == newest && !mayBeCutShort && !MarkedTime.HasMark(time))
        {
            return [oldest];
        }

        var starts = search.Readings.Select(state => state.Point.Backup).Prepend(point.Backup).Distinct();
        var changes = FindRevisions(starts, time, oldest, newest);

        // A history may have printed the time from the files of a node that is down now.
        var from = changes.Where(revision => mayBeCutShort || MarkedTime.Names(time, revision)).Append(oldest).Min();
        return [from, .. changes.Where(revision => revision > from)];
    }

    /// <summary>
    /// Returns the revisions that changed the keys, in order. These are all such revisions in the range, and the earlier ones that were
    /// saved shortly before the time.
    /// </summary>
    /// <param name="starts">The backups whose chains to read, until one of them reaches the end of the range.</param>
    public List<long> FindRevisions(IEnumerable<StoredBackup> starts, DateTimeOffset time, long after, long upTo)
    {
        List<long> found = [];
        foreach (var start in starts)
        {
            var (revisions, isComplete) = Read(start, time, after, upTo);
            found.AddRange(revisions);
            if (isComplete)
            {
                break;
            }
        }

        return [.. found.Distinct().Order()];
    }

    private (List<long> Revisions, bool IsComplete) Read(StoredBackup start, DateTimeOffset time, long after, long upTo)
    {
        List<long> found = [];
        using var reader = new ChainReader(disk, cluster, start);
        while (reader.Read() is { } frame)
        {
            onFrame(frame.Length);
            var changes = frame.Span;
            while (Change.TryRead(ref changes, out var change))
            {
                if (change.Revision <= upTo && Concerns(change))
                {
                    found.Add(change.Revision);
                }
            }

            if (MomentRecord.In(frame.Span) is not { } moment)
            {
                continue;
            }

            if (moment.Time < time - MomentRecord.MaxLag)
            {
                found.RemoveAll(revision => revision <= Math.Min(moment.Revision, after));
            }

            if (moment.Revision >= upTo)
            {
                return (found, IsComplete: true);
            }
        }

        return (found, IsComplete: false);
    }

    private bool Concerns(in Change change) => change.Kind switch
    {
        ChangeKind.Set or ChangeKind.Deleted => keys.Contains(change.Key),
        ChangeKind.Expired => CountsExpiries && keys.Contains(change.Key),
        ChangeKind.RangeDeleted => !DeletedRange.From(change)!.Keys.Intersect(keys).IsEmpty,
        _ => false,
    };
}
