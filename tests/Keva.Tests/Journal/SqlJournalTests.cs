using Keva.Journal;
using Keva.Raft;
using Keva.Tests.Journal.Support;
using static Keva.Tests.Journal.Support.Samples;

namespace Keva.Tests.Journal;

/// <summary>The behaviour of a log in an Akka.Persistence.Sql database, beyond the general journal contract.</summary>
public sealed class SqlJournalTests : IDisposable
{
    private readonly SqlJournalHarness harness = new();

    public void Dispose() => harness.Dispose();

    [Fact]
    public void A_write_whose_answer_was_lost_is_found_and_not_written_twice()
    {
        harness.OpenAndRecover(Group);
        harness.LoseAnswers(1);
        harness.Journal.Enqueue(Append(1, Batch(1, 3, 1)));
        harness.Journal.Enqueue(Append(2, Batch(4, 1, 1)));
        harness.WaitForPersisted(Group, 2);

        Assert.Equal(1, harness.Events.StallCount);
        Assert.Equal(StorageProblemKind.Unavailable, harness.Events.Stall!.Kind);
        Assert.Equal([(Group, 1L), (Group, 2L)], harness.Events.PersistedWrites);
        Assert.Equal(2L, harness.Ask("SELECT count(*) FROM journal"));
        Assert.Equal(4, harness.Reopen(Group).Entries.Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Waiting_writes_of_different_groups_share_commits_and_are_stored_once(int lostAnswers)
    {
        GroupId[] groups = [Group, new(101), new(102)];
        harness.OpenAndRecover(Group);
        Array.ForEach(groups[1..], group => harness.Recover(group));
        harness.SetDiskFull(true);
        for (var i = 1; i <= 40; i++)
        {
            Array.ForEach(groups, group => harness.Journal.Enqueue(Append(i, Batch(i, 1, 1)) with { Group = group }));
        }

        Assert.True(SpinWait.SpinUntil(() => harness.Journal.Statistics.QueueDepth == 120, TimeSpan.FromMinutes(1)));
        harness.LoseAnswers(lostAnswers);
        harness.SetDiskFull(false);

        Array.ForEach(groups, group => harness.WaitForPersisted(group, 40));
        Assert.InRange(harness.Journal.Statistics.Commits, 1, 4);
        Assert.Equal(120L, harness.Ask("SELECT count(*) FROM journal"));
    }

    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void Trimmed_rows_are_deleted_from_the_database()
    {
        harness.OpenAndRecover(Group);
        for (var i = 1; i <= 1000; i++)
        {
            harness.Journal.Enqueue(Append(i, Batch(i, 1, 1)));
        }

        harness.WaitForPersisted(Group, 1000);
        harness.Journal.Trim(Group, Id(990, 1), ConfigurationOf(3));
        harness.WaitFor(_ => harness.Journal.Statistics.RowsDeleted == 990);

        // The last deleted row stays, marked as deleted. That row tells the journal how far the log had come.
        Assert.Equal(12L, harness.Ask("SELECT count(*) FROM journal"));
        Assert.Equal(10, harness.Reopen(Group).Entries.Count);
    }

    [Fact]
    public void The_database_uses_WAL_mode_with_full_sync()
    {
        // The settings with which the driver opens SQLite: 2 is FULL (https://sqlite.org/pragma.html#pragma_synchronous).
        harness.OpenAndRecover(Group);

        Assert.Equal(2L, harness.Ask("PRAGMA synchronous"));
        Assert.Equal("wal", harness.Ask("PRAGMA journal_mode"));
    }

    [Fact]
    public void Large_values_are_kept()
    {
        harness.OpenAndRecover(Group);
        var large = new string('x', 20 << 20);
        harness.Journal.Enqueue(Append(1, Batch(1, 1, 1, large)));
        harness.Journal.Enqueue(Append(2, Batch(2, 1, 1, large)));
        harness.WaitForPersisted(Group, 2);

        Assert.Equal(2, harness.Reopen(Group).Entries.Count);
    }
}
