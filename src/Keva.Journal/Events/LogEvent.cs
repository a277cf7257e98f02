using Keva.Raft;

namespace Keva.Journal.Events;

/// <summary>What an event does to its group's log. The numbers are part of the format on disk.</summary>
internal enum LogEventKind
{
    /// <summary>Appends a batch of entries. It replaces all existing entries from the first index of the batch on.</summary>
    Entries = 1,

    /// <summary>Sets the term and the vote.</summary>
    HardState = 2,

    /// <summary>Removes all entries, because a snapshot has replaced them.</summary>
    Reset = 3,

    /// <summary>Removes the entries up to and including an index.</summary>
    Trim = 4,
}

/// <summary>
/// One change of a group's log, in the form in which every journal stores it. The meaning of the indexes, the term and the payload depends
/// on the kind.
/// </summary>
/// <param name="Sequence">The number of the event, counted from 1 for each group, without gaps.</param>
/// <param name="FirstIndex">
/// For entries, the index of the first entry. For a reset or trim, the index just before the remaining log. For a hard state, 0.
/// </param>
/// <param name="LastIndex">
/// For entries, the index of the last entry. For a reset or trim, the same as <paramref name="FirstIndex"/>. For a hard state, 0.
/// </param>
/// <param name="Term">
/// For a hard state, the current term. For all other kinds, the term of the entry at <paramref name="LastIndex"/>.
/// </param>
/// <param name="Payload">
/// For entries, the batch, encoded in the same way as in messages between nodes. For a hard state, the vote. For a reset or trim, a
/// <see cref="LogStart"/>.
/// </param>
internal sealed record LogEvent(long Sequence, LogEventKind Kind, long FirstIndex, long LastIndex, long Term, ReadOnlyMemory<byte> Payload);

/// <summary>Events of one group that the journal must store together or not at all. There is at least one, and they are in order.</summary>
internal sealed record EventWrite(GroupId Group, IReadOnlyList<LogEvent> Events)
{
    public long LastSequence => Events[^1].Sequence;
}
