using System.Diagnostics;
using Keva.Journal.Rows;

namespace Keva.Journal.Storage;

/// <summary>
/// Measures how long the current disk operation has lasted. Any thread can read that time. The journal's own thread cannot report a disk
/// that hangs, because it waits for that disk.
/// </summary>
internal sealed class TimedStorage(IJournalStorage inner) : IJournalStorage
{
    // When the current operation began. Zero while there is none.
    private long began;

    public TimeSpan BusyFor => Volatile.Read(ref began) is not 0 and var start ? Stopwatch.GetElapsedTime(start) : TimeSpan.Zero;

    /// <summary>
    /// Not measured: the time depends on the size of the journal, and the node serves no requests until the replay has ended.
    /// </summary>
    public void Replay(JournalLedger ledger) => inner.Replay(ledger);

    public long Commit(IReadOnlyList<PreparedWrite> writes, RowDeletion? deletion)
    {
        using var work = new Work(this);
        return inner.Commit(writes, deletion);
    }

    public void Maintain(bool isIdle)
    {
        using var work = new Work(this);
        inner.Maintain(isIdle);
    }

    public void Probe()
    {
        using var work = new Work(this);
        inner.Probe();
    }

    public void ReclaimSpace()
    {
        using var work = new Work(this);
        inner.ReclaimSpace();
    }

    public bool TryShrink(bool isUrgent)
    {
        using var work = new Work(this);
        return inner.TryShrink(isUrgent);
    }

    public void Abandon() => inner.Abandon();

    public void Dispose() => inner.Dispose();

    private readonly struct Work : IDisposable
    {
        private readonly TimedStorage storage;

        public Work(TimedStorage storage)
        {
            this.storage = storage;
            Volatile.Write(ref storage.began, Stopwatch.GetTimestamp());
        }

        public void Dispose() => Volatile.Write(ref storage.began, 0);
    }
}
