using Keva.Journal;
using Keva.Journal.Events;
using Keva.Journal.Rows;
using Keva.Raft;

namespace Keva.Simulator.Disks;

/// <summary>
/// A journal for the simulator. It follows the same contract as <see cref="SqliteJournal"/> and has the same rows,
/// checks and group commit. But its disk is a <see cref="SimulatedJournalDisk"/>, and a transaction becomes durable in
/// virtual time. Only one thread may use it.
/// </summary>
internal sealed class SimulatedJournal : IJournal
{
    private const string File = "simulated journal";
    private static readonly TimeSpan StallRetryInterval = TimeSpan.FromMilliseconds(500);
    private readonly SimulatedJournalDisk disk;
    private readonly IJournalEvents events;
    private readonly Action<TimeSpan, Action> schedule;
    private readonly Random random;
    private readonly Func<TimeSpan> now;
    private readonly JournalLedger ledger = new(File);
    private readonly Queue<Request> incoming = [];
    private readonly List<PreparedWrite> transaction = [];
    private JournalStatistics statistics;
    private bool replayed;
    private bool busy;
    private TimeSpan? began;
    private bool ended;
    private bool awaitsSpace;

    /// <param name="disk">The disk, which may contain data from earlier runs of the node. Only one journal at a time may use it.</param>
    /// <param name="events">
    /// Receives the journal's reports. The journal reports only from within actions that <paramref name="schedule"/> runs.
    /// </param>
    /// <param name="schedule">Runs an action after some virtual time.</param>
    /// <param name="random">Decides how long transactions take, and what a crash leaves of an unfinished one.</param>
    /// <param name="now">Gives the virtual time. Without it, <see cref="JournalStatistics.BusyFor"/> stays zero.</param>
    public SimulatedJournal(
        SimulatedJournalDisk disk, IJournalEvents events, Action<TimeSpan, Action> schedule, Random random, Func<TimeSpan>? now = null)
    {
        this.now = now ?? (() => TimeSpan.Zero);
        this.disk = disk;
        this.events = events;
        this.schedule = schedule;
        this.random = random;
    }

    private readonly record struct Request(EventWrite? Write, long? DeleteThrough, GroupId Group)
    {
        public bool IsReplay => Write is null && DeleteThrough is null;
    }

    public JournalStatistics Statistics => statistics with { BusyFor = began is { } start ? now() - start : TimeSpan.Zero };

    private long TransactionBytes => transaction.Sum(write => write.PayloadBytes);

    private bool HasRoom => !disk.IsFull || TransactionBytes < disk.ReserveBytes;

    public void Replay(GroupId group) => Enqueue(new Request(Write: null, DeleteThrough: null, group));

    public void Write(EventWrite write)
    {
        statistics = statistics with { QueueDepth = statistics.QueueDepth + 1 };
        Enqueue(new Request(write, DeleteThrough: null, write.Group));
    }

    public void Delete(GroupId group, long through) => Enqueue(new Request(Write: null, through, group));

    /// <summary>
    /// Simulates a crash of the process or a power failure. Everything that was not durable is lost. But an unfinished transaction may have
    /// reached the disk completely without being reported as durable. No results are reported after this.
    /// </summary>
    public void Crash()
    {
        if (!ended && transaction.Count > 0 && HasRoom && random.Next(2) == 0)
        {
            Store();
        }

        ended = true;
    }

    /// <summary>Completes all submitted writes, unless the disk is full, and then stops the journal.</summary>
    public void Dispose()
    {
        while (!ended && !disk.IsFull && (transaction.Count > 0 || incoming.Count > 0))
        {
            RunGuarded(() =>
            {
                if (transaction.Count == 0 && !FillTransaction())
                {
                    Answer(incoming.Dequeue().Group);
                }
                else
                {
                    Commit(TimeSpan.Zero);
                }

                return true;
            });
        }

        ended = true;
    }

    private void Enqueue(Request request)
    {
        if (!ended)
        {
            incoming.Enqueue(request);
            ScheduleNext();
        }
    }

    private void ScheduleNext()
    {
        if (busy || ended || (transaction.Count == 0 && incoming.Count == 0 && (!replayed || ledger.NextDeletion(1) is null)))
        {
            return;
        }

        busy = true;
        began = now();
        var latency = Latency();
        if (RunGuarded(FillTransaction))
        {
            latency += TransferTime();
            schedule(latency, () => Finish(() => Commit(latency)));
        }
        else if (!ended)
        {
            schedule(latency, () => Finish(() => Answer(incoming.Dequeue().Group)));
        }
    }

    /// <summary>
    /// Moves the queued writes into the transaction, up to the first replay request. Returns false if a replay request is next and there is
    /// nothing to write before it.
    /// </summary>
    private bool FillTransaction()
    {
        while (incoming.TryPeek(out var request) && !request.IsReplay)
        {
            incoming.Dequeue();
            if (request.Write is { } write)
            {
                transaction.Add(ledger.Prepare(write));
            }
            else
            {
                ledger.Delete(request.Group, request.DeleteThrough!.Value);
            }
        }

        return transaction.Count > 0 || incoming.Count == 0;
    }

    private void Finish(Action step)
    {
        if (ended)
        {
            return;
        }

        busy = false;
        began = null;
        RunGuarded(() =>
        {
            step();
            return true;
        });
        ScheduleNext();
    }

    private bool RunGuarded(Func<bool> step)
    {
        try
        {
            return step();
        }
        catch (StorageException e)
        {
            Fail(e.Problem, e);
        }
        catch (InvariantViolationException e)
        {
            Fail(new StorageProblem(StorageProblemKind.Defect, e.Message), e);
        }

        return false;
    }

    private void Commit(TimeSpan latency)
    {
        if (disk.IsFailing)
        {
            // After a failed sync, nobody knows what is on the disk.
            Crash();
            var problem = new StorageProblem(StorageProblemKind.InputOutput, $"{File}: the disk failed");
            throw new StorageException(problem);
        }

        if (disk.IsFull)
        {
            ReportFullDisk();
        }

        if (!HasRoom)
        {
            busy = true;
            schedule(StallRetryInterval, () => Finish(() => Commit(StallRetryInterval)));
            return;
        }

        Store();
        if (transaction.Count > 0)
        {
            Acknowledge(latency);
        }

        foreach (var (group, through) in ledger.TakeDeleted())
        {
            events.Deleted(group, through);
        }

        ResumeIfThereIsSpace();
    }

    /// <summary>A journal that lives on its reserve stays stalled. It looks for free space even if nobody writes.</summary>
    private void ResumeIfThereIsSpace()
    {
        if (!statistics.IsStalled)
        {
            return;
        }

        if (!disk.IsFull)
        {
            statistics = statistics with { IsStalled = false, StalledBy = null };
            events.Resumed();
        }
        else if (!awaitsSpace)
        {
            awaitsSpace = true;
            schedule(StallRetryInterval, () =>
            {
                awaitsSpace = false;
                if (!ended && !busy)
                {
                    ResumeIfThereIsSpace();
                }
            });
        }
    }

    private void ReportFullDisk()
    {
        if (!statistics.IsStalled)
        {
            statistics = statistics with { IsStalled = true, StalledBy = StorageProblemKind.DiskFull };
            events.Stalled(new StorageProblem(StorageProblemKind.DiskFull, $"{File}: the disk is full"));
        }
    }

    private void Store()
    {
        if (disk.IsFull)
        {
            disk.ReserveBytes -= TransactionBytes;
        }

        disk.BeginTransaction();
        foreach (var write in transaction)
        {
            foreach (var row in write.Rows)
            {
                disk.Add(row);
            }
        }

        var firstUnstored = transaction.Count > 0 ? transaction[0].FirstRow : long.MaxValue;
        if (ledger.NextDeletion(random.Next(1, 100), firstUnstored) is { } deletion)
        {
            if (deletion.EndsGroup)
            {
                disk.Acknowledged.Remove(deletion.Group);
            }

            var deleted = disk.Delete(deletion);
            ledger.MarkDeleted(deletion);
            statistics = statistics with { RowsDeleted = statistics.RowsDeleted + deleted };
        }
    }

    private void Acknowledge(TimeSpan latency)
    {
        var rows = transaction.Sum(write => write.Rows.Length);
        var bytes = TransactionBytes;
        var writes = transaction.Count;
        statistics = statistics with
        {
            QueueDepth = statistics.QueueDepth - writes,
            Commits = statistics.Commits + 1,
            Writes = statistics.Writes + writes,
            Rows = statistics.Rows + rows,
            PayloadBytes = statistics.PayloadBytes + bytes,
            LastCommitDuration = latency,
        };
        var commit = new JournalCommit(writes, rows, bytes, latency, IsLast: statistics.QueueDepth == 0);
        var done = transaction.ToArray();
        transaction.Clear();
        foreach (var write in done)
        {
            disk.Acknowledged[write.Group] = write.LastSequence;
            events.Persisted(write.Group, write.LastSequence);
        }

        events.Committed(commit);
    }

    private void Answer(GroupId group)
    {
        if (!replayed)
        {
            foreach (var (row, checksum) in disk.Rows)
            {
                ledger.Replay(row, checksum);
            }

            ledger.FinishReplay(disk.Acknowledged);
            disk.Sync();
            replayed = true;
            if (disk is { IsFull: true, ReserveBytes: > 0 })
            {
                ReportFullDisk();
                ResumeIfThereIsSpace();
            }
        }

        events.Replayed(group, ledger.TakeReplayed(group));
    }

    private void Fail(StorageProblem problem, Exception cause)
    {
        ended = true;
        schedule(TimeSpan.Zero, () => events.Failed(problem, cause));
    }

    private TimeSpan TransferTime() =>
        disk.BytesPerSecond is { } throughput ? TimeSpan.FromSeconds((double)TransactionBytes / throughput) : TimeSpan.Zero;

    private TimeSpan Latency() =>
        disk.MinimumLatency + (disk.MaximumLatency - disk.MinimumLatency) * random.NextDouble();
}
