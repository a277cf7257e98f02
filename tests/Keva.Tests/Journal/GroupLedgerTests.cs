using Keva.Journal;
using Keva.Journal.Events;
using Keva.Raft.Driver;
using static Keva.Tests.Journal.Support.Samples;

namespace Keva.Tests.Journal;

/// <summary>How events combine into a log, without any journal.</summary>
public sealed class GroupLedgerTests
{
    private readonly GroupLedger ledger = NewLedger();
    private readonly List<LogEvent> events = [];

    [Fact]
    public void Trimmed_events_are_kept_until_the_trim_is_durable()
    {
        Write(Append(1, Batch(1, 5, 1)));
        Write(Append(2, Batch(6, 5, 1)));
        Trim(6);

        Assert.Equal(2, ledger.OnPersisted(2));
        Assert.Null(ledger.TakeSuperfluous());
        Assert.Null(ledger.OnPersisted(3));
        Assert.Equal(1, ledger.TakeSuperfluous());
        Assert.Null(ledger.TakeSuperfluous());
    }

    [Fact]
    public void Trimmed_events_that_survive_a_restart_are_offered_for_deletion_again()
    {
        Write(Append(1, Batch(1, 5, 1)));
        Write(Append(2, Batch(6, 5, 1)));
        Write(Append(3, Batch(11, 5, 1)));
        Trim(12);

        var later = new GroupLedger(Group, "journal");
        events.Skip(1).ToList().ForEach(later.Replay);
        later.FinishReplay();

        Assert.Equal(2, later.TakeSuperfluous());
    }

    [Fact]
    public void A_write_is_durable_once_its_last_event_is_persisted()
    {
        Write(new JournalWrite(Group, 1, Vote(1, 1), Reset: null, Batch(1, 1, 1)));
        Write(Append(2, Batch(2, 1, 1)));

        Assert.Null(ledger.OnPersisted(1));
        Assert.Equal(1, ledger.OnPersisted(2));
        Assert.Equal(2, ledger.OnPersisted(3));
    }

    [Fact]
    public void Replay_accepts_an_older_trim_whose_events_a_later_trim_deleted()
    {
        Write(Append(1, Batch(1, 5, 1)));
        Write(Append(2, Batch(6, 5, 1)));
        Trim(3);
        Write(Append(3, Batch(11, 5, 1)));
        Trim(12);

        // The first trim needs event 1, the second one event 4. Events 1 and 2 are gone already, event 3 is the first trim.
        var log = Replay(events.Skip(2));

        Assert.Equal(Id(12, 1), log.Start);
        Assert.Equal([Id(13, 1), Id(14, 1), Id(15, 1)], log.Entries.Select(entry => entry.Id));
    }

    [Fact]
    public void Replay_reports_corruption_if_untrimmed_events_are_missing()
    {
        Write(Append(1, Batch(1, 5, 1)));
        Write(Append(2, Batch(6, 5, 1)));
        Trim(7);

        Assert.Equal(3, Replay(events.Skip(1)).Entries.Count);
        Assert.Throws<JournalCorruptException>(() => Replay(events.Skip(2)));
    }

    [Fact]
    public void A_trim_whose_term_differs_from_the_log_entry_is_refused()
    {
        Write(Append(1, Batch(1, 5, 1)));
        events.Add(ledger.Trim(Id(3, 9), ConfigurationOf(1))!);

        AssertRefused("trims the log through 3@9, and the entry there is 3@1");
    }

    [Fact]
    public void Replay_refuses_a_decreasing_term()
    {
        Write(new JournalWrite(Group, 1, Vote(5, 1), Reset: null, Entries: null));
        events.Add(events[0] with { Sequence = 2, Term = 4 });

        AssertRefused("row 2: it sets term 4 after term 5");
    }

    [Fact]
    public void An_event_of_an_unknown_kind_is_refused()
    {
        Write(Append(1, Batch(1, 5, 1)));
        events[0] = events[0] with { Kind = (LogEventKind)9 };

        AssertRefused("its kind 9 is unknown");
    }

    [Fact]
    public void Columns_that_contradict_the_payload_are_refused()
    {
        Write(Append(1, Batch(1, 5, 1)));
        events[0] = events[0] with { LastIndex = 6 };

        AssertRefused("its columns say otherwise");
    }

    [Theory]
    [InlineData(3, 3, 0)] // no term
    [InlineData(0, 0, 1)] // a term before the first entry
    [InlineData(-1, -1, 1)]
    [InlineData(3, 3, -1)]
    [InlineData(2, 3, 1)]
    public void A_trim_with_an_invalid_index_or_term_is_refused(long firstIndex, long lastIndex, long term)
    {
        Write(Append(1, Batch(1, 5, 1)));
        Trim(3);
        events[1] = events[1] with { FirstIndex = firstIndex, LastIndex = lastIndex, Term = term };

        AssertRefused($"it starts the log behind {lastIndex}@{term}, which is no entry");
    }

    [Fact]
    public void Replay_refuses_a_trim_past_the_end_of_the_log_even_if_the_first_event_is_missing()
    {
        Write(Append(1, Batch(1, 5, 1)));
        Write(Append(2, Batch(6, 5, 1)));
        Trim(3);
        events[2] = events[2] with { FirstIndex = 100, LastIndex = 100 };
        events.RemoveAt(0);

        AssertRefused("it trims the log through 100@1, and the log ends at 10@1");
    }

    [Fact]
    public void A_trim_whose_hard_state_has_an_older_term_is_refused()
    {
        Write(new JournalWrite(Group, 1, Vote(5, 1), Reset: null, Batch(1, 5, 1)));
        Trim(3);
        events[2] = events[2] with { Payload = new LogStart(2, Vote(4, 1), ConfigurationOf(1)).Encode() };

        AssertRefused("repeats term 4 after term 5");
    }

    private static GroupLedger NewLedger()
    {
        var made = new GroupLedger(Group, "journal");
        made.FinishReplay();
        return made;
    }

    private static RecoveredLog Replay(IEnumerable<LogEvent> events)
    {
        var replay = new GroupLedger(Group, "journal");
        foreach (var next in events)
        {
            replay.Replay(next);
        }

        return replay.FinishReplay();
    }

    private void AssertRefused(string damage) =>
        Assert.Contains(damage, Assert.Throws<JournalCorruptException>(() => Replay(events)).Message, StringComparison.Ordinal);

    private void Write(JournalWrite write) => events.AddRange(ledger.Write(write));

    private void Trim(long through) => events.Add(ledger.Trim(Id(through, 1), ConfigurationOf(1))!);
}
