using Keva.Journal.Events;
using Keva.Raft;

namespace Keva.Journal;

/// <summary>
/// Stores the events of all Raft groups of one node. No method waits for the disk. The journal reports all results to
/// the <see cref="IJournalEvents"/> that it got when it was opened. Calls take effect in the order in which they were
/// made.
/// </summary>
internal interface IJournal : IDisposable
{
    /// <summary>
    /// Reads all events of a group and reports them with <see cref="IJournalEvents.Replayed"/>. If an event is damaged
    /// or missing, reports <see cref="IJournalEvents.Failed"/> with a <see cref="JournalCorruptException"/>. Call this
    /// once for each group, before its first write.
    /// </summary>
    void Replay(GroupId group);

    /// <summary>
    /// Writes events: either all of them reach the disk or none. <see cref="IJournalEvents.Persisted"/> reports when they are durable. The
    /// sequence numbers must have no gap. A gap is a bug in the caller and makes the journal fail.
    /// </summary>
    void Write(EventWrite write);

    /// <summary>
    /// Deletes the group's events up to and including <paramref name="through"/>, a few at a time between the writes.
    /// <see cref="IJournalEvents.Deleted"/> reports when all of them are gone. If the journal is closed before that, repeat the call after
    /// reopening the journal. If the call deletes all events of the group, the journal forgets the group. In that case, call
    /// <see cref="Replay"/> before writing to the group again; the group's sequence numbers restart at 1.
    /// </summary>
    void Delete(GroupId group, long through);

    /// <summary>The counters, all taken at the same moment. Any thread may read them, at little cost.</summary>
    JournalStatistics Statistics { get; }
}
