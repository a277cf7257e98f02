using Keva.Journal.Events;
using Keva.Raft;

namespace Keva.Journal.Rows;

/// <summary>
/// Manages the rows of all groups of one journal. It numbers new rows, checks that none is missing, and knows which can
/// be deleted. It does not look at what the rows contain, and it does not know when they are on a disk.
/// </summary>
/// <param name="file">The journal's name in error messages.</param>
internal sealed class JournalLedger(string file)
{
    private readonly SortedDictionary<GroupId, GroupRows> groups = [];
    private readonly SortedDictionary<GroupId, List<LogEvent>> replayed = [];
    private readonly SortedSet<GroupId> taken = [];

    /// <summary>The number of the last row that was written or prepared.</summary>
    public long LastRow { get; private set; }

    /// <summary>Adds one row of an existing journal. The rows must arrive in the order of their numbers.</summary>
    /// <exception cref="JournalCorruptException">The row is damaged, or earlier rows are missing.</exception>
    public void Replay(in JournalRow row, uint checksum)
    {
        if (row.Checksum() != checksum)
        {
            throw new JournalCorruptException(file, row.Number, "its checksum does not match its content");
        }

        if (!groups.TryGetValue(row.Group, out var rows))
        {
            rows = new GroupRows();
            groups.Add(row.Group, rows);
            replayed.Add(row.Group, []);
        }
        else if (row.Event.Sequence != rows.LastSequence + 1)
        {
            throw new JournalCorruptException(
                file,
                row.Number,
                $"it is number {row.Event.Sequence} of group {row.Group} but follows number {rows.LastSequence}; rows are missing");
        }

        rows.Add(row.Event.Sequence, row.Number);
        replayed[row.Group].Add(row.Event);
        LastRow = row.Number;
    }

    /// <summary>Call this after the last row. Checks that no row is missing at the end.</summary>
    /// <param name="acknowledged">For each group, the last event that the journal is known to have reported as durable.</param>
    /// <exception cref="JournalCorruptException">Rows are missing.</exception>
    public void FinishReplay(IReadOnlyDictionary<GroupId, long> acknowledged)
    {
        foreach (var (group, sequence) in acknowledged)
        {
            var found = groups.TryGetValue(group, out var rows) ? rows.LastSequence : 0;
            if (found < sequence)
            {
                throw new JournalCorruptException(
                    file, row: null, $"it ends at row {found} of group {group}, but rows up to {sequence} had been acknowledged");
            }
        }
    }

    /// <summary>Returns the group's events that were replayed from the journal. Call this once for each group.</summary>
    public IReadOnlyList<LogEvent> TakeReplayed(GroupId group)
    {
        Invariant.Check(taken.Add(group), "a group is replayed once");
        if (replayed.Remove(group, out var events))
        {
            return events;
        }

        groups.Add(group, new GroupRows());
        return [];
    }

    /// <summary>Numbers the rows of a write. The next write continues after these numbers.</summary>
    public PreparedWrite Prepare(EventWrite write)
    {
        var rows = RowsOf(write.Group);
        var prepared = new JournalRow[write.Events.Count];
        for (var i = 0; i < prepared.Length; i++)
        {
            var next = write.Events[i];
            Invariant.Check(next.Sequence == rows.LastSequence + 1, "events are written in order, without gaps");
            rows.Add(next.Sequence, ++LastRow);
            prepared[i] = new JournalRow(LastRow, write.Group, next);
        }

        return new PreparedWrite(write.Group, prepared);
    }

    /// <summary>Marks the group's events up to and including the given event for deletion.</summary>
    public void Delete(GroupId group, long through) => RowsOf(group).DeleteThrough(through);

    /// <summary>
    /// Returns the next rows to delete, about <paramref name="rows"/> of them; null if there are none. The rows belong to one group: the
    /// group whose deletable rows span the widest range of row numbers. That way, every group's rows are deleted eventually. The rows of
    /// all groups are interleaved, so the returned range also spans rows of other groups. Its width is at most <paramref name="rows"/>
    /// multiplied by the number of groups.
    /// </summary>
    /// <param name="rows">About how many rows to delete.</param>
    /// <param name="firstUnstored">
    /// The first row that the journal has not stored yet. This row and the rows after it are left for a later deletion. Otherwise, the
    /// ledger could conclude that a group is fully deleted and forget it while rows of that group still wait to be inserted.
    /// </param>
    public RowDeletion? NextDeletion(long rows, long firstUnstored = long.MaxValue)
    {
        var widest = 0L;
        var group = default(GroupId);
        foreach (var (id, of) in groups)
        {
            var width = Math.Min(of.EndRow, firstUnstored) - of.FirstRow;
            if (width > widest)
            {
                widest = width;
                group = id;
            }
        }

        return widest == 0 ? null : groups[group].NextDeletion(group, Math.Min(widest, rows * groups.Count));
    }

    /// <summary>The deletion is durable.</summary>
    public void MarkDeleted(RowDeletion deletion) => groups[deletion.Group].MarkDeleted(deletion.EndRow);

    /// <summary>
    /// Returns the requested deletions that were completed since the last call. Each item holds a group and the sequence number of the
    /// group's last deleted event. If nothing of a group is left, the ledger forgets the group.
    /// </summary>
    public IReadOnlyList<(GroupId Group, long Through)> TakeDeleted()
    {
        List<(GroupId Group, long Through)>? deleted = null;
        foreach (var (group, rows) in groups)
        {
            if (rows.TakeCompletedDeletion() is { } through)
            {
                (deleted ??= []).Add((group, through));
            }
        }

        if (deleted is null)
        {
            return [];
        }

        foreach (var (group, _) in deleted.Where(done => groups[done.Group].HasEnded))
        {
            groups.Remove(group);
            taken.Remove(group);
        }

        return deleted;
    }

    private GroupRows RowsOf(GroupId group)
    {
        Invariant.Check(taken.Contains(group), "a group is replayed before it is written");
        return groups[group];
    }
}
