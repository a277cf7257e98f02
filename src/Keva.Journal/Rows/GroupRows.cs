using Keva.Raft;

namespace Keva.Journal.Rows;

/// <summary>Which rows of the journal's file contain the events of one group, and which of these rows can be deleted.</summary>
internal sealed class GroupRows
{
    // Each item marks the start of a run of consecutive events that are stored in consecutive rows. If no other group writes to the
    // journal, there is only one run.
    private readonly List<(long Sequence, long Row)> runs = [];
    private long deleteThrough;
    private bool deletesAllEvents;

    public long LastSequence { get; private set; }

    /// <summary>The lowest row of this group that the file may still contain.</summary>
    public long FirstRow { get; private set; }

    /// <summary>The group's rows below this one can be deleted.</summary>
    public long EndRow { get; private set; }

    /// <summary>Whether all events of the group were deleted, so that nothing of it is left.</summary>
    public bool HasEnded => deletesAllEvents && FirstRow == EndRow;

    public void Add(long sequence, long row)
    {
        deletesAllEvents = false;
        if (runs.Count == 0)
        {
            FirstRow = EndRow = row;
        }

        if (runs.Count == 0 || row - sequence != runs[^1].Row - runs[^1].Sequence)
        {
            runs.Add((sequence, row));
        }

        LastSequence = sequence;
    }

    /// <summary>Marks the events up to and including the given event for deletion.</summary>
    public void DeleteThrough(long sequence)
    {
        deleteThrough = Math.Max(deleteThrough, sequence);
        deletesAllEvents = runs.Count > 0 && sequence >= LastSequence;
        var last = runs.FindLastIndex(run => run.Sequence <= sequence);
        if (last >= 0)
        {
            EndRow = Math.Max(EndRow, runs[last].Row + Math.Min(sequence, LastSequence) - runs[last].Sequence + 1);
            runs.RemoveRange(0, last);
        }
    }

    /// <summary>Returns the next range of rows to delete. <paramref name="maxRows"/> limits the length of the range.</summary>
    public RowDeletion NextDeletion(GroupId group, long maxRows)
    {
        var end = Math.Min(FirstRow + maxRows, EndRow);
        return new RowDeletion(group, FirstRow, end) { EndsGroup = deletesAllEvents && end == EndRow };
    }

    /// <summary>The group's rows below this one were deleted.</summary>
    public void MarkDeleted(long endRow) => FirstRow = Math.Max(FirstRow, endRow);

    /// <summary>
    /// If the requested deletion is complete, returns the sequence number of the last deleted event. Returns null if some rows are still to
    /// be deleted, or if an earlier call has already reported the deletion.
    /// </summary>
    public long? TakeCompletedDeletion()
    {
        if (deleteThrough == 0 || FirstRow < EndRow)
        {
            return null;
        }

        var done = deleteThrough;
        deleteThrough = 0;
        return done;
    }
}
