using Keva.Journal;
using Keva.Journal.Events;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;

namespace Keva.Tests.Journal.Support;

/// <summary>The logs of a node's groups, in any storage. <see cref="RecordingEvents"/> records the result of each call.</summary>
internal interface ILogJournal : IDisposable
{
    JournalStatistics Statistics { get; }

    void Recover(GroupId group);

    void Enqueue(JournalWrite write);

    void Trim(GroupId group, EntryId through, ClusterConfiguration configuration);
}

/// <summary>Keeps logs in a journal as the node's actor keeps them in its plugin, but without actors.</summary>
internal sealed class LogJournal : ILogJournal, IJournalEvents
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<GroupId, GroupLedger> ledgers = [];
    private readonly RecordingEvents listener;
    private readonly string name;
    private readonly IJournal journal;

    public LogJournal(Func<IJournalEvents, IJournal> open, RecordingEvents listener, string name = "journal")
    {
        (this.listener, this.name) = (listener, name);
        journal = open(this);
    }

    public JournalStatistics Statistics => journal.Statistics;

    public static LogJournal Open(string path, RecordingEvents listener, JournalOptions? options = null) =>
        new(events => SqliteJournal.Open(path, events, options), listener, path);

    public void Recover(GroupId group)
    {
        LedgerOf(group);
        journal.Replay(group);
    }

    public void Enqueue(JournalWrite write) =>
        Guarded(() => journal.Write(new EventWrite(write.Group, LedgerOf(write.Group).Write(write))));

    public void Trim(GroupId group, EntryId through, ClusterConfiguration configuration) => Guarded(() =>
    {
        if (LedgerOf(group).Trim(through, configuration) is { } start)
        {
            journal.Write(new EventWrite(group, [start]));
        }
    });

    /// <summary>Deletes everything of the group.</summary>
    public void End(GroupId group)
    {
        lock (gate)
        {
            journal.Delete(group, long.MaxValue);
            ledgers.Remove(group);
        }
    }

    public void Dispose() => journal.Dispose();

    public void Replayed(GroupId group, IReadOnlyList<LogEvent> events) => Guarded(() =>
    {
        var ledger = LedgerOf(group);
        foreach (var next in events)
        {
            ledger.Replay(next);
        }

        listener.Recovered(group, ledger.FinishReplay());
        DeleteSuperfluous(group, ledger);
    });

    public void Persisted(GroupId group, long sequence) => Guarded(() =>
    {
        var ledger = LedgerOf(group);
        if (ledger.OnPersisted(sequence) is { } write)
        {
            listener.Persisted(group, write);
        }

        DeleteSuperfluous(group, ledger);
    });

    public void Committed(JournalCommit commit) => listener.Committed(commit);

    public void Deleted(GroupId group, long through) => listener.Deleted(group, through);

    public void Stalled(StorageProblem problem) => listener.Stalled(problem);

    public void Resumed() => listener.Resumed();

    public void Failed(StorageProblem problem, Exception cause) => listener.Failed(problem, cause);

    private GroupLedger LedgerOf(GroupId group)
    {
        lock (gate)
        {
            if (!ledgers.TryGetValue(group, out var ledger))
            {
                ledger = new GroupLedger(group, name);
                ledgers.Add(group, ledger);
            }

            return ledger;
        }
    }

    private void DeleteSuperfluous(GroupId group, GroupLedger ledger)
    {
        if (ledger.TakeSuperfluous() is { } through)
        {
            journal.Delete(group, through);
        }
    }

    private void Guarded(Action step)
    {
        try
        {
            lock (gate)
            {
                step();
            }
        }
        catch (StorageException e)
        {
            listener.Failed(e.Problem, e);
        }
        catch (InvariantViolationException e)
        {
            listener.Failed(new StorageProblem(StorageProblemKind.Defect, e.Message), e);
        }
    }
}
