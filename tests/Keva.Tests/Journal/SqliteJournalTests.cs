using Keva.Journal;
using Keva.Journal.Sqlite;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Tests.Journal.Support;
using static Keva.Tests.Journal.Support.Samples;

namespace Keva.Tests.Journal;

/// <summary>What only the journal on disk has: threads, transactions, files and their sizes.</summary>
public sealed class SqliteJournalTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private static readonly JournalOptions Probing = SqliteJournalHarness.Options with { ProbeInterval = TimeSpan.FromMilliseconds(5) };
    private readonly TemporaryDirectory directory = new();
    private readonly RecordingEvents events = new();

    private string JournalPath => directory.File("journal.db");

    public void Dispose() => directory.Dispose();

    [Fact]
    public void Writes_queued_while_the_disk_is_busy_share_one_transaction()
    {
        using var allHandedOver = new ManualResetEventSlim();
        var storage = new FaultyStorage(JournalFile.Open(JournalPath, SqliteJournalHarness.Options))
        {
            BeforeCommit = () => allHandedOver.Wait(Deadline),
        };
        using var journal = new LogJournal(
            listener => new SqliteJournal(storage, JournalPath, listener, SqliteJournalHarness.Options), events, JournalPath);
        Recover(journal, Group);
        Recover(journal, OtherGroup);
        for (var i = 1; i <= 100; i++)
        {
            journal.Enqueue(Append(i, Batch(i, 1, 1)));
            journal.Enqueue(Append(i, Batch(i, 1, 1), OtherGroup));
        }

        allHandedOver.Set();
        Assert.True(events.Wait(listener => listener.PersistedWrites.Count == 200, Deadline));

        // The first transaction took what was there when the thread woke up, the second one the rest.
        Assert.InRange(events.Commits.Count, 1, 2);
        Assert.Equal(200, events.Commits.Sum(commit => commit.Writes));
        Assert.Equal(events.Commits[^1], Assert.Single(events.Commits, commit => commit.IsLast));
    }

    [Fact]
    public void A_large_backlog_is_cut_into_transactions_of_bounded_size()
    {
        var options = SqliteJournalHarness.Options with { MaxTransactionBytes = 1000 };
        using var allHandedOver = new ManualResetEventSlim();
        var storage = new FaultyStorage(JournalFile.Open(JournalPath, options)) { BeforeCommit = () => allHandedOver.Wait(Deadline) };
        using var journal = new LogJournal(listener => new SqliteJournal(storage, JournalPath, listener, options), events, JournalPath);
        Recover(journal, Group);
        for (var i = 1; i <= 100; i++)
        {
            journal.Enqueue(Append(i, Batch(i, 1, 1, new string('z', i == 50 ? 5000 : 50))));
        }

        allHandedOver.Set();
        Assert.True(events.Wait(listener => listener.PersistedWrites.Count == 100, Deadline));

        Assert.All(events.Commits, commit => Assert.True(commit.PayloadBytes <= 1000 || commit.Writes == 1));
    }

    [Fact]
    public void A_deleted_group_can_be_recreated_before_and_after_a_restart()
    {
        for (var round = 1; round <= 3; round++)
        {
            var listener = new RecordingEvents();
            using var journal = LogJournal.Open(JournalPath, listener, SqliteJournalHarness.Options);
            journal.Recover(Group);
            journal.Recover(OtherGroup);
            Assert.True(listener.Wait(all => all.RecoveredLogs.Count == 2 || all.Failure is not null, Deadline));
            Assert.Null(listener.Failure);
            Assert.Empty(listener.RecoveredLogs[Group].Entries);
            Assert.Equal(2 * (round - 1), listener.RecoveredLogs[OtherGroup].Entries.Count);
            for (var i = 1; i <= 2; i++)
            {
                journal.Enqueue(Append(i, Batch(1, 1, 1)));
                journal.Enqueue(Append(i, Batch((2 * (round - 1)) + i, 1, 1), OtherGroup));
                Assert.True(listener.Wait(all => all.PersistedWrites.Count == 2 * i, Deadline));
                journal.End(Group);
                Assert.True(listener.Wait(
                    all => all.Received.Count(what => what.StartsWith($"deleted {Group}/", StringComparison.Ordinal)) == i, Deadline));
                journal.Recover(Group);
                Assert.True(listener.Wait(all => all.Received.Count(what => what == "recovered") == 2 + i, Deadline));
            }
        }
    }

    [Fact]
    public void A_group_can_be_deleted_while_its_writes_are_in_flight()
    {
        // Each write gets a transaction of its own, so some of them are not on the disk when the journal gets the deletion.
        var options = SqliteJournalHarness.Options with { MaxTransactionBytes = 1 };
        using var allHandedOver = new ManualResetEventSlim();
        var storage = new FaultyStorage(JournalFile.Open(JournalPath, options)) { BeforeCommit = () => allHandedOver.Wait(Deadline) };
        using (var journal = new LogJournal(listener => new SqliteJournal(storage, JournalPath, listener, options), events, JournalPath))
        {
            Recover(journal, Group);
            for (var i = 1; i <= 4; i++)
            {
                journal.Enqueue(Append(i, Batch(i, 1, 1)));
            }

            journal.End(Group);
            allHandedOver.Set();
            Assert.True(
                events.Wait(listener => listener.Received.Any(what => what.StartsWith("deleted", StringComparison.Ordinal)), Deadline));
        }

        var reopened = new RecordingEvents();
        using var next = LogJournal.Open(JournalPath, reopened, options);
        next.Recover(Group);
        Assert.True(reopened.Wait(listener => listener.RecoveredLogs.Count == 1 || listener.Failure is not null, Deadline));
        Assert.Null(reopened.Failure);
        Assert.Empty(reopened.RecoveredLogs[Group].Entries);
    }

    [Fact]
    public void A_file_size_limit_stalls_the_journal_until_the_limit_is_raised()
    {
        var file = JournalFile.Open(JournalPath, SqliteJournalHarness.Options);
        var pages = 12L;
        var storage =
            new FaultyStorage(file) { BeforeCommit = () => file.Database.Execute($"PRAGMA max_page_count={Volatile.Read(ref pages)}") };
        using (var journal = new LogJournal(
            listener => new SqliteJournal(storage, JournalPath, listener, SqliteJournalHarness.Options), events, JournalPath))
        {
            Recover(journal, Group);
            for (var i = 1; i <= 50; i++)
            {
                journal.Enqueue(Append(i, Batch(i, 1, 1, new string('z', 3000))));
            }

            Assert.True(events.Wait(listener => listener.StallCount == 1, Deadline));
            Assert.Equal(StorageProblemKind.DiskFull, events.Stall!.Kind);
            Assert.Contains(JournalPath + ": the disk is full", events.Stall.Message, StringComparison.Ordinal);
            Assert.True(events.PersistedWrites.Count < 50);

            Volatile.Write(ref pages, 1_000_000);
            Assert.True(events.Wait(listener => listener.ResumeCount == 1, Deadline));
            Assert.True(events.Wait(listener => listener.PersistedWrites.Count == 50, Deadline));
        }

        Assert.Equal(Enumerable.Range(1, 50).Select(i => (long)i), events.PersistedWrites.Select(write => write.Sequence));
        Assert.Equal(50, Recover().Entries.Count);
    }

    [Fact]
    public void The_reserve_file_is_deleted_on_a_full_disk_and_recreated_before_writes_resume()
    {
        var options = SqliteJournalHarness.Options with { ReserveBytes = 64 << 10 };
        var reserve = new FileInfo(JournalPath + "-reserve");
        var storage = new FaultyStorage(JournalFile.Open(JournalPath, options));
        using var journal = new LogJournal(listener => new SqliteJournal(storage, JournalPath, listener, options), events, JournalPath);
        Recover(journal, Group);
        reserve.Refresh();
        Assert.Equal(64 << 10, reserve.Length);

        // Like a real disk, the storage stays full until the reserve file is deleted.
        storage.BeforeCommit = () => storage.IsFull = File.Exists(reserve.FullName);
        journal.Enqueue(Append(1, Batch(1, 1, 1)));

        Assert.True(events.Wait(listener => listener.ResumeCount == 1, Deadline));
        Assert.Equal(["recovered", "stalled", "persisted 0/1", "committed", "resumed"], events.Received);
        reserve.Refresh();
        Assert.Equal(64 << 10, reserve.Length);
    }

    [Fact]
    public void A_journal_that_starts_without_space_for_its_reserve_is_stalled_and_still_stores_writes()
    {
        var options = SqliteJournalHarness.Options with { ReserveBytes = 1L << 60 };
        using var journal = new LogJournal(listener => SqliteJournal.Open(JournalPath, listener, options), events, JournalPath);
        Recover(journal, Group);
        Assert.Equal(StorageProblemKind.DiskFull, journal.Statistics.StalledBy);

        journal.Enqueue(Append(1, Batch(1, 1, 1)));

        Assert.True(events.Wait(listener => listener.PersistedWrites.Count == 1, Deadline));
        Assert.Equal((1, 0), (events.StallCount, events.ResumeCount));
    }

    [Fact]
    public void An_idle_journal_detects_a_full_disk()
    {
        var storage = new FaultyStorage(JournalFile.Open(JournalPath, Probing));
        using var journal = new LogJournal(listener => new SqliteJournal(storage, JournalPath, listener, Probing), events, JournalPath);
        Recover(journal, Group);

        storage.IsFull = true;
        Assert.True(events.Wait(listener => listener.StallCount == 1, Deadline));
        Assert.Equal(StorageProblemKind.DiskFull, events.Stall!.Kind);
        Assert.Equal(0, events.ResumeCount);

        storage.IsFull = false;
        Assert.True(events.Wait(listener => listener.ResumeCount == 1, Deadline));
        Assert.Equal(1, events.StallCount);
    }

    [Fact]
    public void An_idle_journal_detects_a_hanging_disk()
    {
        using var answers = new ManualResetEventSlim();
        var storage = new FaultyStorage(JournalFile.Open(JournalPath, Probing)) { BeforeProbe = () => answers.Wait(Deadline) };
        using var journal = new LogJournal(listener => new SqliteJournal(storage, JournalPath, listener, Probing), events, JournalPath);

        Assert.True(SpinWait.SpinUntil(() => journal.Statistics.BusyFor > TimeSpan.FromMilliseconds(50), Deadline));

        storage.BeforeProbe = null;
        answers.Set();
        Assert.True(SpinWait.SpinUntil(() => journal.Statistics.BusyFor == TimeSpan.Zero, Deadline));
    }

    [Fact]
    public void Trimmed_rows_make_room_for_new_ones_so_the_file_stays_small()
    {
        using var journal = LogJournal.Open(JournalPath, events, SqliteJournalHarness.Options);
        Recover(journal, Group);
        var payload = new string('z', 2000);
        for (var i = 1; i <= 4000; i++)
        {
            journal.Enqueue(Append(i, Batch(i, 1, 1, payload)));
            if (i % 50 == 0)
            {
                journal.Trim(Group, Id(i - 20, 1), ConfigurationOf(1));
                Assert.True(events.Wait(listener => listener.PersistedWrites.Count == i, Deadline));
            }
        }

        journal.Dispose();

        // Eight megabytes went through.
        Assert.InRange(new FileInfo(JournalPath).Length, 1, 1_500_000);
        Assert.InRange(journal.Statistics.RowsDeleted, 3800, 4200);
        Assert.Equal(20, Recover().Entries.Count);
    }

    [Fact]
    public void An_interrupted_deletion_resumes_after_a_restart()
    {
        // With a zero time slice, the journal deletes eight rows per write. The journal is never idle, so it deletes no other rows.
        var slow = SqliteJournalHarness.Options with { DeletionSlice = TimeSpan.Zero, IdleAfter = TimeSpan.FromHours(1) };
        using (var journal = LogJournal.Open(JournalPath, events, slow))
        {
            Recover(journal, Group);
            for (var i = 1; i <= 1000; i++)
            {
                journal.Enqueue(Append(i, Batch(i, 1, 1)));
            }

            journal.Trim(Group, Id(990, 1), ConfigurationOf(1));
            journal.Enqueue(Append(1001, Batch(1001, 1, 1)));
        }

        Assert.InRange(RowCount(), 900, 1002);
        var again = new RecordingEvents();
        using (var journal = LogJournal.Open(JournalPath, again, SqliteJournalHarness.Options))
        {
            Recover(journal, Group, again);
            Assert.True(SpinWait.SpinUntil(() => journal.Statistics.RowsDeleted >= 900, Deadline));
            Assert.Equal(11, again.RecoveredLogs[Group].Entries.Count);
        }

        Assert.InRange(RowCount(), 11, 20);
    }

    [Fact]
    public void A_second_journal_on_the_same_file_is_refused()
    {
        using var journal = LogJournal.Open(JournalPath, events, SqliteJournalHarness.Options);
        Recover(journal, Group);

        var refusal = Assert.Throws<StorageException>(() =>
            LogJournal.Open(JournalPath, new RecordingEvents(), SqliteJournalHarness.Options));

        Assert.Equal(StorageProblemKind.InUse, refusal.Problem.Kind);
    }

    [Fact]
    public void Opening_a_journal_in_a_missing_directory_throws_with_the_file_path()
    {
        var path = Path.Combine(directory.Path, "nowhere", "journal.db");

        var refusal = Assert.Throws<StorageException>(() => LogJournal.Open(path, events));

        Assert.Contains(path, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_write_to_an_unrecovered_group_violates_an_invariant()
    {
        using var journal = LogJournal.Open(JournalPath, events, SqliteJournalHarness.Options);
        journal.Enqueue(Append(1, Batch(1, 1, 1)));

        Assert.True(events.Wait(listener => listener.Failure is InvariantViolationException, Deadline));
    }

    [Fact]
    public void A_closed_journal_raises_no_events()
    {
        var journal = LogJournal.Open(JournalPath, events, SqliteJournalHarness.Options);
        Recover(journal, Group);
        journal.Dispose();
        var listener = events.Received.Count;

        journal.Enqueue(Append(1, Batch(1, 1, 1)));
        journal.Dispose();

        Assert.Equal(listener, events.Received.Count);
    }

    private void Recover(LogJournal journal, GroupId group, RecordingEvents? listener = null)
    {
        journal.Recover(group);
        Assert.True((listener ?? events).Wait(recorded => recorded.RecoveredLogs.ContainsKey(group), Deadline));
    }

    private RecoveredLog Recover()
    {
        var recovery = new RecordingEvents();
        using var journal = LogJournal.Open(JournalPath, recovery, SqliteJournalHarness.Options);
        Recover(journal, Group, recovery);
        return recovery.RecoveredLogs[Group];
    }

    private long RowCount()
    {
        using var database = SqliteDatabase.OpenOrCreate(JournalPath);
        return database.QueryInteger("SELECT count(*) FROM journal");
    }
}
