using Keva.Raft.Driver;
using Keva.Simulator.Disks;
using Keva.Tests.Journal.Support;
using static Keva.Tests.Journal.Support.Samples;

namespace Keva.Tests.Journal;

/// <summary>The simulated journal beyond the contract: after damage, it keeps the same data as SQLite would.</summary>
public sealed class SimulatedJournalTests
{
    // Two entries, and the trim.
    private const int RowsBehindTrim = 3;

    private readonly VirtualSchedule schedule = new();
    private readonly SimulatedJournalDisk disk = new();
    private RecordingEvents events = new();

    [Fact]
    public void Losing_the_last_transaction_restores_its_deleted_rows_and_is_idempotent()
    {
        WriteEntriesAndTrimThem();
        Assert.Equal(RowsBehindTrim, disk.RowCount);

        Assert.False(disk.LoseLastTransaction());

        var restored = disk.RowCount;
        Assert.True(restored > RowsBehindTrim);
        Assert.False(disk.LoseLastTransaction());
        Assert.Equal(restored, disk.RowCount);
        Assert.Equal([Id(9, 1), Id(10, 1)], RecoverFrom(Open(seed: 1)).Entries.Select(entry => entry.Id));
    }

    [Fact]
    public void Losing_the_last_transaction_discards_its_writes()
    {
        var journal = Open(seed: 1);
        RecoverFrom(journal);
        journal.Enqueue(Append(1, Batch(1, 2, 1)));
        schedule.RunUntil(() => events.PersistedWrites.Count == 1);
        journal.Enqueue(Append(2, Batch(3, 2, 1)));
        schedule.RunUntil(() => events.PersistedWrites.Count == 2);

        Assert.True(disk.LoseLastTransaction());
        disk.Acknowledged.Clear();

        Assert.Equal(2, RecoverFrom(Open(seed: 1)).Entries.Count);
    }

    [Fact]
    public void A_replayed_transaction_can_no_longer_be_lost()
    {
        WriteEntriesAndTrimThem();
        RecoverFrom(Open(seed: 1));

        disk.LoseLastTransaction();

        Assert.Equal(RowsBehindTrim, disk.RowCount);
    }

    [Fact]
    public void Closing_a_journal_on_a_failing_disk_acknowledges_no_writes()
    {
        var journal = Open(seed: 1);
        RecoverFrom(journal);
        disk.IsFailing = true;
        journal.Enqueue(Append(1, Batch(1, 1, 1)));

        journal.Dispose();

        Assert.Empty(events.PersistedWrites);
    }

    /// <summary>Writes ten rows of one entry each, then trims most entries. The trimmed rows are then deleted.</summary>
    private void WriteEntriesAndTrimThem()
    {
        var journal = Open(seed: 1);
        RecoverFrom(journal);
        for (var index = 1; index <= 10; index++)
        {
            journal.Enqueue(Append(index, Batch(index, 1, 1)));
        }

        journal.Trim(Group, Id(8, 1), ConfigurationOf(1));
        schedule.RunUntil(() => events.DeletedThrough == 8);
    }

    private LogJournal Open(int seed)
    {
        events = new RecordingEvents();
        return new LogJournal(listener => new SimulatedJournal(disk, listener, schedule.After, new Random(seed)), events);
    }

    private RecoveredLog RecoverFrom(LogJournal journal)
    {
        journal.Recover(Group);
        schedule.RunUntil(() => events.RecoveredLogs.Count == 1);
        return events.RecoveredLogs[Group];
    }
}
