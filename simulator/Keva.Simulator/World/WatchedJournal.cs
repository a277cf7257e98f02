using Keva.Journal;
using Keva.Journal.Events;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Simulator.Disks;

namespace Keva.Simulator.World;

/// <summary>A simulated journal. Remembers what the journal has reported as durable, while Raft's promises hold.</summary>
internal sealed class WatchedJournal : IJournal, IJournalEvents
{
    private readonly IJournalEvents node;
    private readonly Func<GroupId, DurableLog?> durable;
    private readonly SimulatedJournal journal;
    private readonly Action<JournalIncident> onIncident;

    public WatchedJournal(
        SimulatedJournalDisk disk,
        IJournalEvents node,
        Func<GroupId, DurableLog?> durable,
        Action<TimeSpan, Action> schedule,
        Random random,
        Func<TimeSpan> now,
        Action<JournalIncident> onIncident)
    {
        this.node = node;
        this.durable = durable;
        this.onIncident = onIncident;
        journal = new SimulatedJournal(disk, this, schedule, random, now);
    }

    public JournalStatistics Statistics => journal.Statistics;

    /// <summary>Sees each write before the journal does.</summary>
    public required Action<EventWrite> OnWrite { get; init; }

    public void Replay(GroupId group) => journal.Replay(group);

    public void Write(EventWrite write)
    {
        if (write.Group == GroupId.Zero && write.Events.Any(next => next.Kind == LogEventKind.Trim))
        {
            onIncident(JournalIncident.Trimmed);
        }

        OnWrite(write);
        durable(write.Group)?.Expect(write);
        journal.Write(write);
    }

    public void Delete(GroupId group, long through) => journal.Delete(group, through);

    public void Crash() => journal.Crash();

    public void Dispose() => journal.Dispose();

    public void Replayed(GroupId group, IReadOnlyList<LogEvent> events)
    {
        try
        {
            var log = new GroupLedger(group, "the watched journal");
            foreach (var next in events)
            {
                log.Replay(next);
            }

            if (durable(group) is { } watched)
            {
                OnRecovered(watched, log.FinishReplay());
            }
        }
        catch (JournalCorruptException)
        {
            // The node notices the damage, too.
            onIncident(JournalIncident.RefusedDamage);
        }

        node.Replayed(group, events);
    }

    private void OnRecovered(DurableLog durable, RecoveredLog log)
    {
        if (log.Entries.Count > 0 && !durable.Holds(log.Entries[^1].Id))
        {
            onIncident(JournalIncident.RecoveredUnreported);
        }

        durable.Restart(log);
    }

    public void Persisted(GroupId group, long sequence)
    {
        durable(group)?.Confirm(sequence);
        node.Persisted(group, sequence);
    }

    public void Committed(JournalCommit commit) => node.Committed(commit);

    public void Deleted(GroupId group, long through) => node.Deleted(group, through);

    public void Stalled(StorageProblem problem)
    {
        onIncident(JournalIncident.Stalled);
        node.Stalled(problem);
    }

    public void Resumed()
    {
        onIncident(JournalIncident.Resumed);
        node.Resumed();
    }

    public void Failed(StorageProblem problem, Exception cause)
    {
        onIncident(problem.Kind == StorageProblemKind.Corrupt ? JournalIncident.RefusedDamage : JournalIncident.Failed);
        node.Failed(problem, cause);
    }
}

/// <summary>What can happen to a journal, apart from normal writes.</summary>
internal enum JournalIncident
{
    Trimmed,

    /// <summary>When the process crashed, a write had reached the disk but had not been reported as durable.</summary>
    RecoveredUnreported,

    Stalled,

    Resumed,

    RefusedDamage,

    Failed,
}
