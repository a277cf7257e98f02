using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Group.Requests;

/// <summary>Answers a transaction that only reads, but has conditions, from plain reads.</summary>
internal static class ConditionalRead
{
    /// <summary>Reads the keys of the conditions and of both branches, and then chooses the branch.</summary>
    /// <param name="read">Runs a transaction that has only reads and no condition.</param>
    public static async Task<WriteOutcome> RunAsync(Transaction transaction, Func<Transaction, Task<WriteOutcome>> read)
    {
        var (conditions, then, otherwise) = transaction;
        var gets = conditions.Select(condition => TransactionStep.Get(condition.Key));
        var outcome = await read(new Transaction([], [.. gets, .. then, .. otherwise], []));
        if (outcome.Transaction is not { Steps: var records })
        {
            return outcome;
        }

        var holds = conditions.Zip(records, ConditionEvaluator.Holds).All(one => one);
        var results = records.Skip(conditions.Length);
        var chosen = holds ? results.Take(then.Length) : results.Skip(then.Length);
        return outcome with { Transaction = new TransactionResult(holds, [.. chosen], 0) };
    }
}
