using Keva.Journal.Events;
using Keva.Raft;

namespace Keva.Journal;

/// <summary>
/// Receives the reports of a journal. The journal calls these methods one at a time on its own thread; in the simulator, the simulator's
/// scheduler calls them. An implementation must return at once, must not throw, and must not call <see cref="IDisposable.Dispose"/> on the
/// journal.
/// </summary>
internal interface IJournalEvents
{
    /// <summary>The result of <see cref="IJournal.Replay"/>: all events of the group, in order.</summary>
    void Replayed(GroupId group, IReadOnlyList<LogEvent> events);

    /// <summary>
    /// A write is on the disk and survives a power failure. Called once for each write of a group, in the order in which the writes were
    /// submitted.
    /// </summary>
    /// <param name="group">The group that the write belongs to.</param>
    /// <param name="sequence">The sequence number of the last event in the write.</param>
    void Persisted(GroupId group, long sequence);

    /// <summary>
    /// The journal has made one or more writes durable, in a single database transaction. The journal calls this method directly after it
    /// has called <see cref="Persisted"/> for every write in the transaction. So an implementation can collect the <see cref="Persisted"/>
    /// calls of one transaction and report them together.
    /// </summary>
    void Committed(JournalCommit commit);

    /// <summary>
    /// The result of <see cref="IJournal.Delete"/>: all events of the group up to and including <paramref name="through"/> are gone.
    /// </summary>
    void Deleted(GroupId group, long through);

    /// <summary>
    /// The disk is full or read-only. The journal notices this even if there is nothing to write. Nothing is lost: the writes wait in
    /// order, and the journal tries again until they succeed. A few waiting writes may still become durable, because the journal frees some
    /// space by deleting a file that it keeps only to reserve disk space. Called once, and not again before <see cref="Resumed"/>.
    /// </summary>
    void Stalled(StorageProblem problem);

    /// <summary>
    /// All waiting writes are durable, the file that reserves disk space exists again, and the journal accepts new writes.
    /// </summary>
    void Resumed();

    /// <summary>
    /// The journal has stopped permanently, because the disk failed, the file is damaged, or this program has a bug. The
    /// node must stop. Writes that were not reported as durable may or may not be on the disk.
    /// </summary>
    void Failed(StorageProblem problem, Exception cause);
}
