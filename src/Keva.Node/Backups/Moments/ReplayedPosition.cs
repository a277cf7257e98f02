using Keva.Api;
using Keva.Store.Backups;

namespace Keva.Node.Backups.Moments;

/// <summary>Finds where one Raft group stood in its log at a revision, from the group's positions in a chain.</summary>
internal sealed class ReplayedPosition(long revision)
{
    private LogEntryModel last = new(0, 0);
    private LogEntryModel? upperBound;

    // The first position with a higher revision.
    private PositionRecord? next;

    /// <summary>Call this in the order of the chain.</summary>
    public void Add(PositionRecord position)
    {
        if (position.Revision <= revision)
        {
            last = LogEntryModel.Max(last, new(position.Term, position.Index));
            return;
        }

        next ??= position;
        if (position.IsExact && position.FirstRevision > revision)
        {
            return;
        }

        if (position.HasOneRevisionPerEntry)
        {
            last = new(position.Term, position.Index - (position.Revision - revision));
            return;
        }

        // The revision lies within this entry, or an older release has not said which entries precede the revision.
        upperBound = new(position.Term, position.Index);
        if (next is { IsExact: true } first)
        {
            // A term begins with an entry that changes nothing, so the entry before a change has the same term.
            last = LogEntryModel.Max(last, new(first.Term, first.FirstIndex - 1));
        }
    }

    /// <summary>The last entry up to which the state has all changes.</summary>
    /// <param name="start">The group's position in the backup that the chain continues.</param>
    public LogEntryModel LastFrom(LogEntryModel start) => LogEntryModel.Max(start, last);

    /// <summary>The last entry from which the state can have a change; null if that is <see cref="LastFrom"/>.</summary>
    public LogEntryModel? UpperBoundFrom(LogEntryModel start) => upperBound?.IsAfter(LastFrom(start)) == true ? upperBound : null;
}
