using Keva.Store.Commands;

namespace Keva.Store.Rounds;

/// <summary>Stands in for a participant while group 0 decides. It runs steps on the voted records, and collects the commits.</summary>
internal sealed class Voter
{
    private readonly List<Commit> commits = [];
    private readonly List<TransactionStep> writes = [];

    // The keys that the vote only counts. Each key counts for its longest held prefix, so that no key is deleted twice.
    private readonly List<KeyCount> unnamedByPrefix = [];
    private readonly Dictionary<UInt128, int> unnamedBySession = [];

    public Voter(Vote vote)
    {
        Vote = vote;
        foreach (var record in vote.Records)
        {
            Table.PutSilently(record.View);
        }

        foreach (var (key, count) in vote.Counts.OrderByDescending(one => one.Key.Length))
        {
            if (SystemKeys.IsSession(key.Span, out var session))
            {
                unnamedBySession[session] = count - Table.Derived.Lifetimes.CountOf(session);
            }
            else
            {
                unnamedByPrefix.Add(new KeyCount(key, count - Table.Records.CountOf(KeyInterval.ForPrefix(key)) - UnnamedUnder(key)));
            }
        }
    }

    public Vote Vote { get; }

    public RecordTable Table { get; } = new(new KeyValueMap(), new RecordArena(), new DerivedState(), appliedIndex: 0);

    public bool Holds(TransactionStep step) => Shares.IsPrefix(step)
        ? Vote.Hold.Prefixes.Any(prefix => prefix.Span.SequenceEqual(step.Key.Span))
        : Vote.Hold.Names(step.Key.Span);

    public long CountOf(UInt128 session) => (long)unnamedBySession.GetValueOrDefault(session) + Table.Derived.Lifetimes.CountOf(session);

    /// <returns>Whether the step changed something.</returns>
    public bool Run(Transaction transaction, TransactionStep step, long revision, out KeyValueRecord result, ref int deleted)
    {
        var unnamed = 0;
        if (Shares.IsPrefix(step))
        {
            unnamed = UnnamedUnder(step.Key);
            unnamedByPrefix.RemoveAll(one => one.Key.Span.StartsWith(step.Key.Span));
            deleted += unnamed;
        }

        if (!step.Form.OnlyReads)
        {
            writes.Add(step);
        }

        return ParticipantExecutor.RunStep(Table, transaction, step, revision, out result, ref deleted) || unnamed > 0;
    }

    /// <summary>Ends a transaction.</summary>
    /// <param name="answer">The transaction's idempotency record; none unless this group keeps it.</param>
    public void Commit(long revision, KeyValueRecord answer)
    {
        if (writes.Count > 0 || !answer.IsNone)
        {
            commits.Add(new Commit(revision, new Transaction([], [.. writes], []), answer));
            writes.Clear();
        }
    }

    public Decision DecisionAt(long revision) => new(Vote.Hold.Revision, revision, commits);

    private int UnnamedUnder(ReadOnlyMemory<byte> prefix) =>
        (int)unnamedByPrefix.Where(one => one.Key.Span.StartsWith(prefix.Span)).Sum(one => (long)one.Count);
}
