using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Journal.Events;

/// <summary>
/// A summary of one group's events, without the log entries themselves. The summary is enough to number the next event, to check that the
/// next event continues the log, and to know which events a trim makes obsolete. Writing and recovery both use <see cref="Apply"/>, so
/// recovery accepts every event that was accepted for writing.
/// </summary>
internal sealed class GroupTail(GroupId group)
{
    // The events that contain entries of the present log, in ascending order of sequence number and first index. A new event overrides all
    // events that begin at its first index or later, so those events are removed from this list.
    private readonly List<EventReference> contributing = [];

    private readonly record struct EventReference(long Sequence, long FirstIndex);

    public GroupId Group { get; } = group;

    /// <summary>The sequence number of the first event that was applied; 0 if there was none.</summary>
    public long FirstSequence { get; private set; }

    public long LastSequence { get; private set; }

    public HardState HardState { get; private set; } = HardState.Initial;

    /// <summary>
    /// The id of the entry just before the first entry of the log. During a recovery, it is null until an event says where the log starts.
    /// </summary>
    public EntryId? Start { get; private set; } = EntryId.Zero;

    public ClusterConfiguration? StartConfiguration { get; private set; }

    /// <summary>The last entry of the log; <see cref="Start"/> if the log is empty; null if unknown.</summary>
    public EntryId? Last { get; private set; } = EntryId.Zero;

    /// <summary>
    /// The first event that the group still needs. Earlier events may be deleted once the last trim or reset (<see cref="StartSequence"/>)
    /// is durable.
    /// </summary>
    public long FirstNeededSequence { get; private set; } = 1;

    /// <summary>The sequence number of the last trim or reset; 0 if there was none.</summary>
    public long StartSequence { get; private set; }

    /// <summary>
    /// Returns null if the event continues the group's log. Otherwise returns what is wrong with the event. After such an error, this
    /// object must not be used any more.
    /// </summary>
    public string? Apply(LogEvent next)
    {
        if (LastSequence == 0)
        {
            Begin(next);
        }
        else if (next.Sequence != LastSequence + 1)
        {
            return $"it is number {next.Sequence} of group {Group} but follows number {LastSequence}; rows are missing";
        }

        var problem = next.Kind switch
        {
            LogEventKind.Entries => ApplyEntries(next),
            LogEventKind.HardState => ApplyHardState(next),
            LogEventKind.Reset or LogEventKind.Trim => ApplyStart(next),
            _ => $"its kind {(int)next.Kind} is unknown",
        };
        if (problem is null)
        {
            LastSequence = next.Sequence;
        }

        return problem;
    }

    /// <summary>Returns null if the events contain the whole log; otherwise returns what is missing.</summary>
    public string? CheckComplete() =>
        Start is null || FirstNeededSequence < FirstSequence
            ? $"the first {FirstSequence - 1} rows of group {Group} are missing, and no later row replaces them"
            : null;

    /// <summary>
    /// Returns the first event that the group still needs after the log is trimmed up to and including <paramref name="index"/>.
    /// </summary>
    public long FirstNeededAfter(LogIndex index)
    {
        var position = FirstContributingAfter(index);
        return position < contributing.Count ? contributing[position].Sequence : LastSequence + 1;
    }

    private void Begin(LogEvent first)
    {
        FirstSequence = first.Sequence;
        if (first.Sequence > 1)
        {
            // The events before this one were deleted or lost. A later reset or trim shows whether they were deleted on purpose.
            Start = null;
            Last = null;
        }
    }

    private string? ApplyHardState(LogEvent next)
    {
        if (next.Term < HardState.Term.Value)
        {
            return $"it sets term {next.Term} after term {HardState.Term}";
        }

        if (!VotePayload.TryDecode(next.Payload.Span, out var votedFor))
        {
            return "its vote is malformed";
        }

        HardState = new HardState(new Term(next.Term), votedFor);
        return null;
    }

    private string? ApplyEntries(LogEvent next)
    {
        if (next.FirstIndex < 1 || next.LastIndex < next.FirstIndex)
        {
            return $"it holds the entries {next.FirstIndex} to {next.LastIndex}, which is not a range";
        }

        if (Last is { } last && next.FirstIndex > last.Index.Value + 1)
        {
            return $"its first entry is {next.FirstIndex}, but the log ends at {last.Index}; entries are missing";
        }

        if (Start is { } start && next.FirstIndex <= start.Index.Value)
        {
            return $"its first entry is {next.FirstIndex}, but the log was trimmed up to {start.Index}";
        }

        var overridden = contributing.Count;
        while (overridden > 0 && contributing[overridden - 1].FirstIndex >= next.FirstIndex)
        {
            overridden--;
        }

        contributing.RemoveRange(overridden, contributing.Count - overridden);
        contributing.Add(new EventReference(next.Sequence, next.FirstIndex));
        Last = new EntryId(new LogIndex(next.LastIndex), new Term(next.Term));
        return null;
    }

    private string? ApplyStart(LogEvent next)
    {
        if (LogStart.TryDecode(next.Payload.Span) is not { } logStart)
        {
            return "its log start is malformed";
        }

        var start = new EntryId(new LogIndex(next.LastIndex), new Term(next.Term));
        if ((CheckColumns(next) ?? CheckHardState(logStart.HardState) ?? CheckEnd(next.Kind, start)) is { } mismatch)
        {
            return mismatch;
        }

        HardState = logStart.HardState;
        if (Start is null && logStart.FirstNeededSequence < FirstSequence)
        {
            // This trim or reset says that the group still needs some events that are gone. That is no error if a later trim or reset has
            // made those events obsolete. If no such trim or reset follows, CheckComplete reports the loss.
            return null;
        }

        if (next.Kind == LogEventKind.Reset)
        {
            contributing.Clear();
            Last = start;
        }
        else if (CheckTrim(start) is { } problem)
        {
            return problem;
        }
        else
        {
            contributing.RemoveRange(0, FirstContributingAfter(start.Index));
            Last ??= start;
        }

        var needed = contributing.Count > 0 ? contributing[0].Sequence : next.Sequence;
        if (logStart.FirstNeededSequence != needed)
        {
            return $"it needs the rows from number {logStart.FirstNeededSequence} on, but the log starts at {needed}; rows are missing";
        }

        FirstNeededSequence = needed;
        StartSequence = next.Sequence;
        Start = start;
        StartConfiguration = logStart.Configuration;
        return null;
    }

    /// <summary>
    /// Returns null if the indexes and the term of a trim or reset form a valid entry id. Index 0 with term 0 is valid, too: it is the
    /// position before the first entry.
    /// </summary>
    private static string? CheckColumns(LogEvent next) =>
        next.FirstIndex != next.LastIndex || next.LastIndex < 0 || next.Term < 0 || (next.LastIndex == 0) != (next.Term == 0)
            ? $"it starts the log behind {next.LastIndex}@{next.Term}, which is no entry"
            : null;

    private string? CheckHardState(HardState repeated) =>
        repeated.Term < HardState.Term ? $"it repeats term {repeated.Term} after term {HardState.Term}" : null;

    private string? CheckEnd(LogEventKind kind, EntryId through) =>
        kind == LogEventKind.Trim && Last is { } last && (through.Index > last.Index || (through.Index == last.Index && through != last))
            ? $"it trims the log through {through}, and the log ends at {last}"
            : null;

    private string? CheckTrim(EntryId through)
    {
        var firstStored = contributing.Count > 0 ? contributing[0].FirstIndex : 0;
        var firstIndex = Start is { } start ? start.Index.Value + 1 : firstStored;
        return through.Index.Value < firstIndex - 1
            ? $"it trims the log through {through}, and the log starts at {firstIndex}; entries are missing"
            : null;
    }

    /// <summary>
    /// Returns the position in <see cref="contributing"/> of the event that contains the entry after <paramref name="index"/>. This is the
    /// last event that begins at that entry or before it. If the log has no entry after <paramref name="index"/>, returns the length of the
    /// list.
    /// </summary>
    private int FirstContributingAfter(LogIndex index)
    {
        if (Last is not { } last || index >= last.Index)
        {
            return contributing.Count;
        }

        var low = 0;
        var high = contributing.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (contributing[middle].FirstIndex <= index.Value + 1)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return Math.Max(0, low - 1);
    }
}
