using Keva.Journal.Events;
using Keva.Journal.Rows;
using Keva.Raft;
using static Keva.Tests.Journal.Support.Samples;

namespace Keva.Tests.Journal;

/// <summary>The bookkeeping of rows, without any disk.</summary>
public sealed class JournalLedgerTests
{
    private readonly JournalLedger ledger = NewLedger();

    [Fact]
    public void No_rows_are_deleted_without_a_request()
    {
        Write(Group, 1, 5);

        Assert.Null(ledger.NextDeletion(100));
        Assert.Empty(ledger.TakeDeleted());
    }

    [Fact]
    public void Rows_are_deleted_in_bounded_batches()
    {
        Write(Group, 1, 10);
        ledger.Delete(Group, 8);

        // Two groups share the journal, so a range of six row numbers may contain three rows of a group.
        Assert.Equal([new(Group, 1, 7), new(Group, 7, 9)], DeleteAll(slice: 3));
        Assert.Equal([(Group, 8L)], ledger.TakeDeleted());
        Assert.Empty(ledger.TakeDeleted());
    }

    [Fact]
    public void A_deletion_covers_only_the_requested_rows_of_its_own_group()
    {
        Write(Group, 1, 3);      // rows 1 to 3
        Write(OtherGroup, 1, 2); // 4 and 5
        Write(Group, 4, 2);      // 6 and 7
        Write(OtherGroup, 3, 1); // 8
        ledger.Delete(Group, 4);
        ledger.Delete(OtherGroup, 1);

        Assert.Equal([new(Group, 1, 7), new(OtherGroup, 4, 5)], DeleteAll(slice: 100));
        ledger.Delete(Group, 5);
        ledger.Delete(OtherGroup, 3);
        Assert.Equal([new(OtherGroup, 5, 9) { EndsGroup = true }, new(Group, 7, 8) { EndsGroup = true }], DeleteAll(slice: 100));
    }

    [Fact]
    public void Deletions_keep_pace_with_writes_however_many_groups_write()
    {
        const int Groups = 50;
        const int Kept = 10;
        var many = new JournalLedger("journal");
        var groups = Enumerable.Range(1, Groups).Select(number => new GroupId((uint)number)).ToArray();
        Assert.All(groups, group => Assert.Empty(many.TakeReplayed(group)));
        var rowsLeft = 0L;
        for (var sequence = 1; sequence <= 2_000; sequence++)
        {
            // One transaction with a row of each group; each group needs its last rows only. Deletions go as in SqliteJournal.
            foreach (var group in groups)
            {
                many.Prepare(new EventWrite(group, [Event(sequence)]));
                many.Delete(group, sequence - Kept);
            }

            rowsLeft += Groups;
            if (many.NextDeletion(4 * Groups) is { } deletion)
            {
                // All groups write in turn.
                rowsLeft -= (deletion.EndRow - deletion.FirstRow + Groups - 1) / Groups;
                many.MarkDeleted(deletion);
            }
        }

        // With N groups, each group gets its turn once in N transactions.
        Assert.InRange(rowsLeft, Groups * Kept, Groups * (Kept + Groups));
    }

    [Fact]
    public void A_deletion_of_already_deleted_rows_completes_at_once()
    {
        var replayed = new JournalLedger("journal");
        var row = new JournalRow(7, Group, Event(5));
        replayed.Replay(row, row.Checksum());
        replayed.TakeReplayed(Group);

        replayed.Delete(Group, 4);

        Assert.Null(replayed.NextDeletion(100));
        Assert.Equal([(Group, 4L)], replayed.TakeDeleted());
    }

    [Fact]
    public void The_checksum_covers_every_column()
    {
        var row = new JournalRow(1, OtherGroup, new LogEvent(1, LogEventKind.Entries, 1, 5, 1, new byte[] { 1, 2, 3 }));
        var said = row.Event;
        var changed = new[]
        {
            row with { Number = 2 },
            row with { Group = Group },
            row with { Event = said with { Sequence = 2 } },
            row with { Event = said with { Kind = LogEventKind.Trim } },
            row with { Event = said with { FirstIndex = 2 } },
            row with { Event = said with { LastIndex = 6 } },
            row with { Event = said with { Term = 2 } },
            row with { Event = said with { Payload = said.Payload[..^1] } },
        };

        Assert.All(changed, other => Assert.NotEqual(row.Checksum(), other.Checksum()));
    }

    private static JournalLedger NewLedger()
    {
        var made = new JournalLedger("journal");
        made.TakeReplayed(Group);
        made.TakeReplayed(OtherGroup);
        return made;
    }

    private static LogEvent Event(long sequence) => new(sequence, LogEventKind.HardState, 0, 0, 1, new byte[8]);

    private void Write(GroupId group, long first, int count) =>
        ledger.Prepare(new EventWrite(group, [.. Enumerable.Range(0, count).Select(i => Event(first + i))]));

    private List<RowDeletion> DeleteAll(long slice)
    {
        var slices = new List<RowDeletion>();
        while (ledger.NextDeletion(slice) is { } next)
        {
            slices.Add(next);
            ledger.MarkDeleted(next);
        }

        return slices;
    }
}
