using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;

namespace Keva.Journal.Events;

/// <summary>
/// Stores the log of one group as the events of a journal. This class turns writes into events and events back into the log, and it knows
/// which events are no longer needed. It decides what the events contain; the journal only stores them. The caller must replay the existing
/// events in order before it writes new ones.
/// </summary>
/// <param name="group">The group that the log belongs to.</param>
/// <param name="journal">The journal's name in error messages.</param>
internal sealed class GroupLedger(GroupId group, string journal)
{
    // The writes that have not been reported as durable yet. Each item holds a write's number and the sequence number of its last event.
    private readonly Queue<(long Write, long Event)> unreported = new();
    private GroupReplay? replay = new(group);
    private GroupTail tail = new(group);
    private long durable;
    private long deletedThrough;

    /// <summary>Adds one event of an existing journal.</summary>
    /// <exception cref="JournalCorruptException">The event does not continue the log.</exception>
    public void Replay(LogEvent next)
    {
        Invariant.Check(replay is not null, "a log is replayed once, before it is written");
        if (replay!.Apply(next) is { } problem)
        {
            throw new JournalCorruptException(journal, next.Sequence, problem);
        }
    }

    /// <summary>Returns the log. Call this after the last event.</summary>
    /// <exception cref="JournalCorruptException">Events are missing at the beginning.</exception>
    public RecoveredLog FinishReplay()
    {
        Invariant.Check(replay is not null, "a log is replayed once, before it is written");
        var replayed = replay!;
        if (replayed.Tail.LastSequence > 0)
        {
            tail = replayed.Tail;
            if (tail.CheckComplete() is { } problem)
            {
                throw new JournalCorruptException(journal, row: null, problem);
            }
        }

        replay = null;
        durable = tail.LastSequence;
        deletedThrough = Math.Max(0, tail.FirstSequence - 1);
        return tail.LastSequence > 0 ? replayed.Finish() : new RecoveredLog(HardState.Initial, EntryId.Zero, StartConfiguration: null, []);
    }

    /// <summary>
    /// Turns a write into events. The journal must store either all of them or none. The events of the next write continue the numbering.
    /// </summary>
    public IReadOnlyList<LogEvent> Write(JournalWrite write)
    {
        var events = new LogEvent[(write.HardState is null ? 0 : 1) + (write.Reset is null ? 0 : 1)
            + (write.Entries is null or { IsEmpty: true } ? 0 : 1)];
        var count = 0;
        if (write.HardState is { } hardState)
        {
            events[count++] = Next(LogEventKind.HardState, 0, 0, hardState.Term, VotePayload.Encode(hardState.VotedFor));
        }

        if (write.Reset is { } reset)
        {
            var start = new LogStart(tail.LastSequence + 1, tail.HardState, reset.Configuration);
            var index = reset.Snapshot.Index.Value;
            events[count++] = Next(LogEventKind.Reset, index, index, reset.Snapshot.Term, start.Encode());
        }

        if (write.Entries is { IsEmpty: false } entries)
        {
            events[count] = Next(
                LogEventKind.Entries, entries.First.Index.Value, entries.Last.Index.Value, entries.Last.Term, entries.Encoded);
        }

        Invariant.Check(events.Length > 0, "a write contains at least one change");
        unreported.Enqueue((write.Sequence, tail.LastSequence));
        return events;
    }

    /// <summary>
    /// Returns the events that delete the whole log. See <see cref="LogReset.Forget"/>. The events also raise the server's term by one. If
    /// the server later rejoins the group, this higher term deposes any leader that still relies on the server's earlier acknowledgements.
    /// </summary>
    /// <param name="sequence">The number of the write.</param>
    public IReadOnlyList<LogEvent> Forget(long sequence) => Write(new JournalWrite(
        group,
        sequence,
        new HardState(tail.HardState.Term.Next(), NodeId.None),
        LogReset.Forget(tail.Last ?? EntryId.Zero),
        Entries: null));

    /// <summary>Returns the log after <see cref="Forget"/>, for a server that rejoins the group.</summary>
    public RecoveredLog RecoverForgotten()
    {
        Invariant.Check(tail.Last == tail.Start, "a log is read again only after it was deleted");
        return new RecoveredLog(tail.HardState, tail.Start ?? EntryId.Zero, tail.StartConfiguration, []);
    }

    /// <summary>
    /// Returns the event that removes the entries up to and including <paramref name="through"/>. Returns null if those entries are already
    /// gone.
    /// </summary>
    public LogEvent? Trim(EntryId through, ClusterConfiguration configuration)
    {
        if (tail.Start is { } start && through.Index <= start.Index)
        {
            return null;
        }

        var logStart = new LogStart(tail.FirstNeededAfter(through.Index), tail.HardState, configuration);
        var index = through.Index.Value;
        return Next(LogEventKind.Trim, index, index, through.Term, logStart.Encode());
    }

    /// <summary>Call this when the journal has stored all events up to and including <paramref name="sequence"/>.</summary>
    /// <returns>The last write that became durable with this event; null if none did.</returns>
    public long? OnPersisted(long sequence)
    {
        durable = sequence;
        long? last = null;
        while (unreported.TryPeek(out var next) && next.Event <= durable)
        {
            last = unreported.Dequeue().Write;
        }

        return last;
    }

    /// <summary>
    /// Returns the sequence number up to and including which all events can be deleted. Returns null if there is nothing new to delete
    /// since the last call. The events that a trim makes obsolete must stay until the trim itself is durable.
    /// </summary>
    public long? TakeSuperfluous()
    {
        if (tail.StartSequence > durable || tail.FirstNeededSequence - 1 <= deletedThrough)
        {
            return null;
        }

        deletedThrough = tail.FirstNeededSequence - 1;
        return deletedThrough;
    }

    private LogEvent Next(LogEventKind kind, long firstIndex, long lastIndex, Term term, ReadOnlyMemory<byte> payload)
    {
        Invariant.Check(replay is null, "a log is recovered before it is written");
        var next = new LogEvent(tail.LastSequence + 1, kind, firstIndex, lastIndex, term.Value, payload);
        if (tail.Apply(next) is { } problem)
        {
            Invariant.Fail("a write continues the journal", problem);
        }

        return next;
    }
}
