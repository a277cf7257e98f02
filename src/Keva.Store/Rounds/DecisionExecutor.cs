using System.Collections.Immutable;
using Keva.Store.Commands;
using Keva.Store.Idempotency;

namespace Keva.Store.Rounds;

/// <summary>
/// Decides a round in group 0. The transactions run one after the other, on the votes and on group 0's own records. So group 0 holds
/// nothing, and its locks, tokens and watches never wait for a round.
/// </summary>
internal sealed class DecisionExecutor(RecordTable table, RoundCommand.Decide decide, long time, long term)
{
    // The client's node sends such a transaction again.
    private static readonly DecidedTransaction Postponed = new(0, TransactionResult.Refused(TransactionRefusal.Elsewhere));

    private readonly SortedDictionary<string, Voter> voters = new(StringComparer.Ordinal);
    private long revision;
    private long answerBytes;

    public static (long Revision, TransactionResult Result) Abort(RecordTable table, long round, long before)
    {
        if (round < table.Derived.Rounds.Counter.Open)
        {
            return (before, TransactionResult.Done);
        }

        OpenRoundAfter(table, round, before + 1);
        return (before + 1, TransactionResult.Done);
    }

    /// <param name="before">Group 0's revision before the command.</param>
    public (long Revision, TransactionResult Result) Execute(long before)
    {
        if (decide.Round != table.Derived.Rounds.Counter.Open)
        {
            return (before, Postponed.Result);
        }

        foreach (var (group, vote) in decide.Votes.Where(one => one.Vote.Hold.Round == decide.Round))
        {
            if (table.Derived.Spaces.All.FirstOrDefault(space => space.Group == group) is { } space)
            {
                voters[space.Name] = new Voter(vote);
            }
        }

        revision = voters.Values.Select(voter => voter.Vote.Hold.Revision).Append(before).Max() + 1;
        DecidedTransaction[] results = [.. decide.Transactions.Select(transaction => Run(transaction with { Time = time }))];
        foreach (var key in decide.Expired.Select(SystemKeys.Session).Where(IsOverdue))
        {
            Run(Transaction.Of(TransactionStep.Delete(key)));
        }

        foreach (var (name, voter) in voters)
        {
            table.Set(SystemKeys.Decision(name), RoundCodec.Encode(voter.DecisionAt(revision)), default, revision, out _);
        }

        OpenRoundAfter(table, decide.Round, revision);
        return (revision, TransactionResult.Done with { Decided = results });
    }

    private static void OpenRoundAfter(RecordTable table, long round, long at) =>
        table.Set(SystemKeys.Rounds.Span, RoundCodec.Encode(table.Derived.Rounds.Counter with { Open = round + 1 }), default, at, out _);

    private bool IsOverdue(byte[] session) => table.Records.TryGet(session, out var record) && record.Lifetime.EndsAt <= time;

    private RecordTable TableOf(string group) => group.Length == 0 ? table : voters[group].Table;

    private DecidedTransaction Run(Transaction transaction)
    {
        var shares = new Shares(table.Derived.Spaces, table.Derived.Rounds);
        if (!IsPrepared(transaction, shares) || answerBytes > decide.MaxBytes / 2)
        {
            return Postponed;
        }

        var keeper = transaction.IdempotencyKey.IsEmpty ? null : shares.OwnerOf(transaction.FirstKey);
        if (keeper is not null && FindAnswer(transaction, keeper) is { } earlier)
        {
            return earlier;
        }

        var succeeded = transaction.If.All(condition => new ConditionEvaluator(TableOf(shares.OwnerOf(condition.Key))).Holds(condition));
        var steps = succeeded ? transaction.Then : transaction.Else;
        var own = new TransactionExecutor(table, transaction, index: 0, term, revision + 1);
        var refusal = RefusalsOf(steps, own, shares).FirstOrDefault(one => one != TransactionRefusal.None);
        if (refusal != TransactionRefusal.None)
        {
            return new DecidedTransaction(revision, TransactionResult.Refused(refusal));
        }

        table.Versions.Begin(transaction.Author, time);
        var result = RunSteps(transaction, steps, own, shares) with { Succeeded = succeeded };
        revision += result.HasChanged ? 1 : 0;
        var answer = keeper is null ? default : SaveAnswer(transaction, result, keeper);
        foreach (var (name, voter) in voters)
        {
            voter.Commit(revision, name == keeper ? answer : default);
        }

        return new DecidedTransaction(revision, result);
    }

    /// <summary>Whether each key is held by the group that has it now. The coordinator may have asked by an older layout.</summary>
    private bool IsPrepared(Transaction transaction, Shares shares) =>
        !shares.HasClosedKeys(transaction)
        && transaction.If.Select(condition => TransactionStep.Get(condition.Key)).Concat(transaction.Then).Concat(transaction.Else)
            .All(step => shares.GroupsOf(step).All(group => IsPreparedIn(group, step)));

    private bool IsPreparedIn(string group, TransactionStep step)
    {
        var endsSession = SpreadSessions.IsEndedBy(step, out var session);
        if (group.Length == 0)
        {
            return !endsSession || !SpreadSessions.HasMovingKeys(table, session);
        }

        return voters.TryGetValue(group, out var voter)
            ? voter.Holds(step)
            : endsSession && decide.Silent.Contains(group, StringComparer.Ordinal);
    }

    private DecidedTransaction? FindAnswer(Transaction transaction, string keeper)
    {
        // Idempotency records from before the first move have stayed in group 0.
        var isInMain = table.Records.TryGet(SystemKeys.Answer(transaction.IdempotencyKey.Span), out _);
        if (KeptAnswers.Find(isInMain ? table : TableOf(keeper), transaction, out var at) is { } found)
        {
            return new DecidedTransaction(at, found);
        }

        return keeper.Length == 0 || voters[keeper].Vote.TakesAnswerOf(transaction.IdempotencyKey)
            ? null
            : new DecidedTransaction(revision, TransactionResult.Refused(TransactionRefusal.TooManyAnswers));
    }

    private KeyValueRecord SaveAnswer(Transaction transaction, TransactionResult result, string keeper)
    {
        KeptAnswers.Save(TableOf(keeper), transaction, result, term, revision, revision, limitInRound: decide.MaxBytes);
        TableOf(keeper).Records.TryGet(SystemKeys.Answer(transaction.IdempotencyKey.Span), out var answer);
        answerBytes += answer.ContentSize;
        return answer;
    }

    private IEnumerable<TransactionRefusal> RefusalsOf(ImmutableArray<TransactionStep> steps, TransactionExecutor own, Shares shares)
    {
        foreach (var step in steps)
        {
            yield return own.RefusalOf(step, steps.Length);
            if (step.Session != UInt128.Zero
                && voters.TryGetValue(shares.OwnerOf(step.Key), out var voter)
                && voter.CountOf(step.Session) + steps.Length > StoreLimits.MostOfSession)
            {
                yield return TransactionRefusal.TooManyOfSession;
            }
        }

        foreach (var share in steps.GroupBy(step => shares.OwnerOf(step.Key), StringComparer.Ordinal))
        {
            yield return Counters.RefusalOf([.. share], TableOf(share.Key).Records);
        }
    }

    private TransactionResult RunSteps(
        Transaction transaction, ImmutableArray<TransactionStep> steps, TransactionExecutor own, Shares shares)
    {
        var results = new KeyValueRecord[steps.Length];
        var deleted = 0;
        var hasChanged = false;
        foreach (var (index, step) in steps.Index())
        {
            foreach (var group in shares.GroupsOf(step))
            {
                if (group.Length == 0)
                {
                    hasChanged |= own.ExecuteStep(step, out results[index], ref deleted);
                }
                else if (voters.TryGetValue(group, out var voter))
                {
                    hasChanged |= voter.Run(transaction, step, revision + 1, out var record, ref deleted);
                    results[index] = record.IsNone ? results[index] : record;
                }

                if (step is { Kind: StepKind.Set or StepKind.Increment } && step.Session != UInt128.Zero)
                {
                    SpreadSessions.Note(table, step.Session, group, revision + 1);
                }
            }
        }

        return new TransactionResult(true, results, deleted) { HasChanged = hasChanged };
    }
}
