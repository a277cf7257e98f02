using Keva.Raft;
using Keva.Raft.History;
using Keva.Raft.Log;

namespace Keva.Tests.Raft.History;

public sealed class TermHistoryTests
{
    private const int Seeds = 200;

    [Fact]
    public void After_trims_conflicts_and_a_restart_a_log_knows_the_term_and_identity_of_every_entry()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var (log, model) = (new RaftLog(EntryId.Zero, [], LogIndex.Zero), new List<LogEntry>());
            for (var term = 1; term < 20; term += random.Next(1, 3))
            {
                var kept = random.Next((int)log.CommitIndex.Value, model.Count + 1);
                LogEntry[] entries = [.. Enumerable.Range(kept + 1, random.Next(1, 5)).Select(index => Entry(index, term, kept + 1))];
                model = [.. model.Take(kept), .. entries];
                log.Append(new EntryBatch(entries));
                log.CommitTo(new LogIndex(random.Next(model.Count + 1)));
                log = random.Next(2) == 0 ? log : TrimAndRestart(log, model, random);
            }

            Assert.All(model, entry => Assert.Equal((ulong)entry.Term.Value, log.Terms.IdentityOf(entry.Term)));
            Assert.All(model, entry => Assert.Equal(entry.Term, log.KnownTermAt(entry.Index)));
            Assert.All(model, entry => Assert.Equal(
                [entry.Term], Enumerable.Range(1, 21).Select(term => new Term(term)).Where(term => !log.Excludes(new(entry.Index, term)))));
        }
    }

    [Fact]
    public void Terms_that_an_older_release_has_skipped_stay_unknown()
    {
        var saved = TermHistory.Empty.Begin(EntryId.Zero, Entry(1, term: 1, first: 1)).Through(Id(10, 1));

        var later = saved.Through(Id(50, 4));

        Assert.Equal((1UL, 0UL), (later.IdentityOf(new Term(1)), later.IdentityOf(new Term(4))));
        Assert.Null(later.TermAt(new LogIndex(20)));
        Assert.Equal([1, 2, 3, 4], Enumerable.Range(1, 5).Where(term => !later.Excludes(Id(20, term))));
    }

    [Theory]
    [InlineData(7, 7, false)]
    [InlineData(7, 8, true)]
    [InlineData(7, 0, false)]
    [InlineData(0, 8, false)]
    public void Only_two_known_identities_of_a_term_conflict(ulong one, ulong other, bool conflict) =>
        Assert.Equal(conflict, With(one).ConflictsWith(With(other)));

    [Fact]
    public void A_history_keeps_only_the_latest_terms_and_survives_its_encoding()
    {
        var terms = Enumerable.Range(2, 2 * TermHistory.MaxTerms)
            .Aggregate(TermHistory.Empty, (known, term) => known.Begin(Id(term - 1, term - 1), Entry(term, term, first: term)));

        Assert.Equal(terms, TermHistory.Decode(terms.Encode()));
        Assert.Equal((0UL, 400UL), (terms.IdentityOf(new Term(2)), terms.IdentityOf(new Term(400))));
        Assert.Null(TermHistory.Decode([.. terms.Encode().AsSpan(32, 32), .. terms.Encode().AsSpan(0, 32)]));
    }

    private static RaftLog TrimAndRestart(RaftLog log, List<LogEntry> model, Random random)
    {
        var checkpoint = log.Terms.Through(log.IdAt(log.CommitIndex));
        var start = log.IdAt(new LogIndex(random.NextInt64(log.Start.Index.Value, log.CommitIndex.Value + 1)));
        var restarted = new RaftLog(start, model.Skip((int)start.Index.Value), log.CommitIndex);
        restarted.RecallTerms(checkpoint);
        return restarted;
    }

    private static TermHistory With(ulong identity) => TermHistory.Empty.Begin(Id(3, 1), TermHistory.FirstEntry(Id(4, 2), identity));

    private static EntryId Id(long index, long term) => new(new LogIndex(index), new Term(term));

    private static LogEntry Entry(int index, int term, int first) => index == first
        ? TermHistory.FirstEntry(Id(index, term), identity: (ulong)term)
        : new LogEntry(new LogIndex(index), new Term(term), EntryKind.Command, default);
}
