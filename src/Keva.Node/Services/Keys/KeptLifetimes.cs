using System.Collections.Immutable;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Services.Keys;

/// <summary>
/// Prevents a set with <c>ttl=keep</c> from creating its key. The store would create a permanent key, and what a log entry does must never
/// change. So the transaction gets the condition that the key exists, before it enters the log.
/// </summary>
/// <remarks>The result depends only on the transaction, so a retry with the same idempotency key gets the same form.</remarks>
internal static class KeptLifetimes
{
    private static readonly KevaFailure NoSuchKey = new(
        KevaError.NotFound, "There is no such key, so it has no time to live to keep; nothing was done. It may have expired.");

    private static readonly KevaFailure NeedsCondition = new(
        KevaError.BadRequest,
        "A set with 'ttl=keep' must not create its key; nothing was done. If the 'else' branch writes, the conditions must ensure that "
        + "the key exists. The transaction must not delete the key before the set.");

    /// <summary>Whether the transaction, as it is, could create a key with a set that keeps a lifetime.</summary>
    public static bool MayCreateKey(Transaction transaction) =>
        (transaction.Then.Any(Keeps) || transaction.Else.Any(Keeps)) && FindUnguardedKeys(transaction) is not [];

    /// <summary>Runs a transaction for which <see cref="MayCreateKey"/> is true. Fails if one of the keys in question is missing.</summary>
    /// <param name="write">Runs the transaction with its further conditions.</param>
    public static async Task<WriteOutcome> RunAsync(Transaction transaction, Func<Transaction, Task<WriteOutcome>> write)
    {
        // A missing key leads to the "else" branch, although the client's own conditions may hold. So that branch must change nothing.
        var hasConditions = !transaction.If.IsEmpty;
        if (FindUnguardedKeys(transaction) is not { } keys || (hasConditions && transaction.Else.Any(step => !step.Form.OnlyReads)))
        {
            return WriteOutcome.Failed(NeedsCondition);
        }

        // Beside the client's own conditions, only a read tells whether a missing key is the cause.
        var guarded = transaction with
        {
            If = [.. transaction.If, .. keys.Select(Condition.Exists)],
            Else = hasConditions ? WithReadsOf(keys, transaction.Else) : [],
        };
        var outcome = await write(guarded);
        if (outcome is not { Error: null, Transaction: { Succeeded: false } result })
        {
            return outcome;
        }

        var missing = guarded.Else.Where((_, index) => result.Steps[index].IsNone);
        if (!hasConditions || missing.Any(step => keys.Exists(key => IsOn(step, key))))
        {
            return WriteOutcome.Failed(NoSuchKey) with { SpaceLeader = outcome.SpaceLeader };
        }

        var wanted = result with
        {
            Steps = [.. result.Steps.Take(transaction.Else.Length)],
            LacksValues = result.LacksValues && !transaction.Else.IsEmpty,
        };
        return outcome with { Transaction = wanted };
    }

    private static bool Keeps(TransactionStep step) => step.KeepsLifetime;

    private static bool IsOn(TransactionStep step, ReadOnlyMemory<byte> key) => step.Key.Span.SequenceEqual(key.Span);

    private static bool IsOn(Condition condition, ReadOnlyMemory<byte> key) =>
        ConditionEvaluator.NeedsOnlyItsRecord(condition) && condition.Key.Span.SequenceEqual(key.Span);

    /// <summary>Returns the keys that need a condition; null if no further condition can ensure that they exist.</summary>
    private static List<ReadOnlyMemory<byte>>? FindUnguardedKeys(Transaction transaction)
    {
        if (!transaction.If.IsEmpty && FindUnguardedKeys(transaction.Else, key => FailsOnlyIfExists(transaction.If, key)) is not [])
        {
            return null;
        }

        return FindUnguardedKeys(transaction.Then, key => transaction.If.Any(condition => HoldsOnlyIfExists(condition, key)));
    }

    /// <param name="exists">Whether a key is sure to exist when the branch begins.</param>
    private static List<ReadOnlyMemory<byte>>? FindUnguardedKeys(
        ImmutableArray<TransactionStep> branch, Func<ReadOnlyMemory<byte>, bool> exists)
    {
        List<ReadOnlyMemory<byte>> keys = [];
        for (var index = 0; index < branch.Length; index++)
        {
            if (!branch[index].KeepsLifetime)
            {
                continue;
            }

            var key = branch[index].Key;
            var changes = branch.Take(index).Where(step => CreatesOrDeletes(step, key));
            var lastChange = changes.Select(step => (StepKind?)step.Kind).LastOrDefault();
            if (lastChange is StepKind.Delete or StepKind.DeletePrefix)
            {
                return null;
            }

            if (lastChange is null && !exists(key))
            {
                keys.Add(key);
            }
        }

        return keys;
    }

    private static bool CreatesOrDeletes(TransactionStep step, ReadOnlyMemory<byte> key) => step.Kind switch
    {
        StepKind.Set or StepKind.Increment or StepKind.Delete => IsOn(step, key),
        StepKind.DeletePrefix => key.Span.StartsWith(step.Key.Span),
        _ => false,
    };

    private static bool HoldsOnlyIfExists(Condition condition, ReadOnlyMemory<byte> key) =>
        IsOn(condition, key) && !ConditionEvaluator.Holds(condition, record: default);

    private static bool FailsOnlyIfExists(ImmutableArray<Condition> conditions, ReadOnlyMemory<byte> key) =>
        conditions is [var only] && IsOn(only, key) && ConditionEvaluator.Holds(only, record: default);

    private static ImmutableArray<TransactionStep> WithReadsOf(List<ReadOnlyMemory<byte>> keys, ImmutableArray<TransactionStep> reads) =>
        [.. reads, .. keys.Where(key => !reads.Any(read => IsOn(read, key))).Select(TransactionStep.Get)];
}
