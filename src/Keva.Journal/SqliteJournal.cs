using System.Diagnostics;
using Keva.Journal.Events;
using Keva.Journal.Rows;
using Keva.Journal.Sqlite;
using Keva.Journal.Storage;
using Keva.Raft;

namespace Keva.Journal;

/// <summary>
/// The journal in a SQLite file, with a thread of its own. It uses group commit: all writes that arrive while the disk is busy, from all
/// Raft groups, share the next transaction and a single sync to disk.
/// </summary>
internal sealed class SqliteJournal : IJournal
{
    private readonly TimedStorage storage;
    private readonly IJournalEvents events;
    private readonly JournalOptions options;
    private readonly ReserveFile reserve;
    private readonly JournalLedger ledger;
    private readonly Thread thread;
    private readonly string path;

    // Wakes the journal's thread. Signal this event only after releasing the lock (gate), because the woken thread needs that lock at once.
    // The event is never disposed of, because another thread may be about to signal it.
    private readonly AutoResetEvent wake = new(initialState: false);

    // Shared with the callers. The lock protects these fields.
    private readonly Lock gate = new();
    private List<Request> incoming = [];
    private bool closing;
    private JournalStatistics statistics;

    // Only the journal's thread uses these fields.
    private readonly Queue<PreparedWrite> prepared = [];
    private readonly List<PreparedWrite> batch = [];
    private List<Request> taken = [];
    private bool replayed;
    private bool stalled;
    private long lastProbe = Stopwatch.GetTimestamp();
    private long lastCommit = Stopwatch.GetTimestamp();

    internal SqliteJournal(IJournalStorage storage, string path, IJournalEvents events, JournalOptions options)
    {
        this.storage = new TimedStorage(storage);
        this.events = events;
        this.options = options;
        this.path = path;
        ledger = new JournalLedger(path);
        reserve = new ReserveFile(path, options.ReserveBytes);
        thread = new Thread(Run) { Name = "keva-journal", IsBackground = true };
        thread.Start();
    }

    /// <summary>A caller's request: a write, a deletion or a replay.</summary>
    private readonly record struct Request(EventWrite? Write, long? DeleteThrough, GroupId Group);

    /// <summary>Opens the journal in a working directory, or creates an empty one if there is none.</summary>
    /// <param name="path">The main file. The journal's other files have the same name plus a suffix.</param>
    /// <param name="events">Receives the journal's reports, on the journal's thread.</param>
    /// <exception cref="StorageException">
    /// The file cannot be opened, is in use, or has a newer format. If the file is damaged or is not a journal, the exception is a
    /// <see cref="JournalCorruptException"/>.
    /// </exception>
    public static SqliteJournal Open(string path, IJournalEvents events, JournalOptions? options = null)
    {
        options ??= JournalOptions.Default;
        try
        {
            return new SqliteJournal(JournalFile.Open(path, options), path, events, options);
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException and not StorageException)
        {
            throw new StorageException(new StorageProblem(StorageProblemKind.InputOutput, $"{path}: {e.Message}"), e);
        }
    }

    public JournalStatistics Statistics
    {
        get
        {
            lock (gate)
            {
                return statistics with { BusyFor = storage.BusyFor };
            }
        }
    }

    private TimeSpan UntilProbe => options.ProbeInterval - Stopwatch.GetElapsedTime(lastProbe);

    private long FirstUnstored => prepared.TryPeek(out var next) ? next.FirstRow : long.MaxValue;

    private bool IsClosing
    {
        get
        {
            lock (gate)
            {
                return closing;
            }
        }
    }

    public void Replay(GroupId group) => Enqueue(new Request(Write: null, DeleteThrough: null, group));

    public void Write(EventWrite write) => Enqueue(new Request(write, DeleteThrough: null, write.Group));

    public void Delete(GroupId group, long through) => Enqueue(new Request(Write: null, through, group));

    /// <summary>
    /// Completes all submitted writes, closes the file, and waits until the thread has ended. If the disk is full, the waiting writes are
    /// dropped. They were never reported as durable.
    /// </summary>
    public void Dispose()
    {
        lock (gate)
        {
            closing = true;
        }

        wake.Set();
        thread.Join();
    }

    private void Enqueue(Request request)
    {
        // The callers and the journal's thread hold this lock for a few instructions only, and never during disk work.
        lock (gate)
        {
            if (closing)
            {
                return;
            }

            incoming.Add(request);
            if (request.Write is not null)
            {
                statistics = statistics with { QueueDepth = statistics.QueueDepth + 1 };
            }
        }

        wake.Set();
    }

    private void Run()
    {
        try
        {
            while (TakeIncoming())
            {
                foreach (var request in taken)
                {
                    Prepare(request);
                }

                taken.Clear();
                if (!CommitPrepared())
                {
                    return;
                }
            }
        }
        catch (StorageException e)
        {
            Fail(e.Problem, e);
        }
        catch (OutOfMemoryException e)
        {
            Fail(SqliteFailure.OutOfMemory(path), e);
        }
        catch (Exception e)
        {
            Fail(new StorageProblem(StorageProblemKind.Defect, $"the journal stopped because of a bug in Keva: {e.Message}"), e);
        }
        finally
        {
            storage.Dispose();
        }
    }

    private void Fail(StorageProblem problem, Exception cause)
    {
        // Forbid all writes, even those that closing the file would cause. After a failed sync to disk, the content of the files is
        // unknown.
        storage.Abandon();
        lock (gate)
        {
            closing = true;
            incoming.Clear();
        }

        events.Failed(problem, cause);
    }

    /// <summary>
    /// Waits for requests and takes all of them. If the disk is full, stops waiting when it is time to retry, even if no request has
    /// arrived. Returns false if the journal is closing and all requests were taken.
    /// </summary>
    private bool TakeIncoming()
    {
        var idle = false;
        while (true)
        {
            if (!stalled && UntilProbe <= TimeSpan.Zero && TryProbe())
            {
                // Somebody may have deleted the file.
                reserve.TryFill();
            }

            lock (gate)
            {
                if (incoming.Count > 0)
                {
                    (taken, incoming) = (incoming, taken);
                    return true;
                }

                if (closing)
                {
                    return false;
                }
            }

            if (stalled)
            {
                wake.WaitOne(options.StallRetry);
                return true;
            }

            if (!idle)
            {
                // Wait briefly before starting housekeeping. Under load, the next request arrives at once, and housekeeping would delay it.
                idle = !wake.WaitOne(options.IdleAfter);
                continue;
            }

            if (DeleteObsolete())
            {
                continue;
            }

            // Shrink only a journal that has been quiet for a while. A journal in use would soon need the space again.
            if (Stopwatch.GetElapsedTime(lastCommit) >= options.ProbeInterval && storage.TryShrink(isUrgent: false))
            {
                continue;
            }

            storage.Maintain(isIdle: true);
            idle = UntilProbe is var wait && (wait <= TimeSpan.Zero || !wake.WaitOne(wait));
        }
    }

    private void Prepare(Request request)
    {
        if (request.Write is { } write)
        {
            prepared.Enqueue(ledger.Prepare(write));
        }
        else if (request.DeleteThrough is { } through)
        {
            ledger.Delete(request.Group, through);
            ReportDeleted();
        }
        else
        {
            if (!replayed)
            {
                // All groups share one file, so one pass reads the events of all groups.
                storage.Replay(ledger);
                replayed = true;
                RequireReserve();
            }

            events.Replayed(request.Group, ledger.TakeReplayed(request.Group));
        }
    }

    // If the disk was full before the start, its free space is the rest of the reserve. Ordinary writes must not use that space up.
    private void RequireReserve()
    {
        if (!reserve.TryFill())
        {
            Stall(new StorageProblem(
                StorageProblemKind.DiskFull,
                $"{path}: the disk is too full for the journal's reserve. Free some space; the node then continues by itself."));
        }
    }

    /// <summary>Commits all prepared writes, in order. Returns false if the journal was closed while it waited for disk space.</summary>
    private bool CommitPrepared()
    {
        while (prepared.Count > 0)
        {
            FillBatch();
            try
            {
                CommitBatch();
            }
            catch (StorageException e) when (e.Problem.IsTransient)
            {
                Stall(e.Problem);
                var released = reserve.TryRelease();
                storage.ReclaimSpace();
                DeleteObsolete();
                if (!released && !WaitForRetry())
                {
                    return false;
                }
            }
        }

        if (stalled)
        {
            FreeSpace();
            if (reserve.TryFill() && TryProbe())
            {
                SetStalled(cause: null);
                events.Resumed();
            }
            else
            {
                // The checkpoint needs the reserve's space to write a deletion.
                reserve.TryRelease();
            }
        }

        return true;
    }

    /// <summary>Deletes old rows and returns their space to the full disk, until nothing is left or a request is waiting.</summary>
    private void FreeSpace()
    {
        while (DeleteObsolete() || storage.TryShrink(isUrgent: true))
        {
            storage.ReclaimSpace();
            lock (gate)
            {
                if (closing || incoming.Count > 0)
                {
                    return;
                }
            }
        }
    }

    /// <summary>
    /// Tests whether the disk accepts a write that needs more space. If the disk does not, the journal enters the stalled state.
    /// </summary>
    private bool TryProbe()
    {
        lastProbe = Stopwatch.GetTimestamp();
        try
        {
            storage.Probe();
            if (!reserve.IsNeeded)
            {
                return true;
            }

            Stall(new StorageProblem(
                StorageProblemKind.DiskFull, $"{path}: the disk is full. Free some space; the node then continues by itself."));
            return false;
        }
        catch (StorageException e) when (e.Problem.IsTransient)
        {
            Stall(e.Problem);
            return false;
        }
    }

    private void Stall(StorageProblem problem)
    {
        var wasStalled = stalled;
        SetStalled(problem.Kind);
        if (!wasStalled)
        {
            events.Stalled(problem);
        }
    }

    /// <summary>Selects the writes at the head of the queue that fit into the next transaction. They stay in the queue.</summary>
    private void FillBatch()
    {
        batch.Clear();
        var bytes = 0L;
        foreach (var write in prepared)
        {
            bytes += write.PayloadBytes;

            // If the disk is full, each write gets a transaction of its own, so that every write that still fits can succeed.
            if (batch.Count > 0 && (stalled || bytes > options.MaxTransactionBytes))
            {
                return;
            }

            batch.Add(write);
        }
    }

    private void CommitBatch()
    {
        var rows = 0;
        var bytes = 0L;
        foreach (var write in batch)
        {
            rows += write.Rows.Length;
            bytes += write.PayloadBytes;
        }

        // The transaction also deletes rows that are no longer needed. It tries to delete more rows than it adds, so that obsolete rows do
        // not pile up under any load.
        var started = lastCommit = Stopwatch.GetTimestamp();
        var deletion = stalled ? null : ledger.NextDeletion(Math.Max(64, 4 * rows), FirstUnstored);
        var deletedUpTo = storage.Commit(batch, deletion);
        var duration = Stopwatch.GetElapsedTime(started);
        Report(rows, bytes, duration);
        AccountForDeletion(deletion, deletedUpTo);
        storage.Maintain(isIdle: false);
    }

    private void Report(int rows, long bytes, TimeSpan duration)
    {
        var writes = batch.Count;
        for (var i = 0; i < writes; i++)
        {
            prepared.Dequeue();
        }

        JournalCommit commit;
        lock (gate)
        {
            commit = new JournalCommit(writes, rows, bytes, duration, IsLast: prepared.Count + incoming.Count == 0);
            statistics = statistics with
            {
                QueueDepth = statistics.QueueDepth - writes,
                Commits = statistics.Commits + 1,
                Writes = statistics.Writes + writes,
                Rows = statistics.Rows + commit.Rows,
                PayloadBytes = statistics.PayloadBytes + commit.PayloadBytes,
                LastCommitDuration = commit.Duration,
            };
        }

        foreach (var write in batch)
        {
            events.Persisted(write.Group, write.LastSequence);
        }

        events.Committed(commit);
    }

    /// <summary>Deletes a few old rows in a transaction of their own. Returns false if there are none, or if the disk is full.</summary>
    private bool DeleteObsolete()
    {
        if (ledger.NextDeletion(256, FirstUnstored) is not { } deletion)
        {
            return false;
        }

        try
        {
            AccountForDeletion(deletion, storage.Commit([], deletion));
            return true;
        }
        catch (StorageException e) when (e.Problem.IsTransient)
        {
            // Nothing is lost. The transaction of the next write deletes these rows.
            return false;
        }
    }

    private void AccountForDeletion(RowDeletion? deletion, long deletedUpTo)
    {
        if (deletion is { } rows)
        {
            ledger.MarkDeleted(rows with { EndRow = deletedUpTo });
            lock (gate)
            {
                statistics = statistics with { RowsDeleted = statistics.RowsDeleted + deletedUpTo - rows.FirstRow };
            }

            ReportDeleted();
        }
    }

    private void ReportDeleted()
    {
        foreach (var (group, through) in ledger.TakeDeleted())
        {
            events.Deleted(group, through);
        }
    }

    private void SetStalled(StorageProblemKind? cause)
    {
        stalled = cause is not null;
        lock (gate)
        {
            statistics = statistics with { IsStalled = stalled, StalledBy = cause };
        }
    }

    /// <summary>Returns false if the journal is closing.</summary>
    private bool WaitForRetry()
    {
        var deadline = Stopwatch.GetTimestamp() + (long)(options.StallRetry.TotalSeconds * Stopwatch.Frequency);
        while (!IsClosing)
        {
            var left = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), deadline);
            if (left <= TimeSpan.Zero)
            {
                return true;
            }

            wake.WaitOne(left);
        }

        return false;
    }
}
