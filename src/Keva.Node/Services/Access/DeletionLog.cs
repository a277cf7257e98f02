using System.Collections.Immutable;
using Keva.Node.Base.Text;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Ranges;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Services.Access;

/// <summary>
/// Logs one line for each request that has deleted, or may have deleted, a prefix or a range. The line tells an operator which keys to
/// restore after a mistake. A refused request leaves no line.
/// </summary>
internal sealed class DeletionLog(ILogger logger)
{
    private const int MaxListed = 16;

    /// <summary>Whether any branch deletes a prefix. Every transaction takes this test, so it must not allocate.</summary>
    private static bool Covers(Transaction transaction) =>
        transaction.Then.Any(DeletesPrefix) || transaction.Else.Any(DeletesPrefix);

    /// <summary>Whether any branch deletes a range. Every transaction takes this test, so it must not allocate.</summary>
    private static bool Covers(RangeTransaction transaction) =>
        transaction.Then.Any(DeletesRange) || transaction.Else.Any(DeletesRange);

    public Task<WriteOutcome> ObserveAsync(Transaction transaction, string? caller, Task<WriteOutcome> write) =>
        Covers(transaction) ? LogAsync(transaction, caller, write) : write;

    public Task<RangeOutcome> ObserveAsync(RangeTransaction transaction, Task<RangeOutcome> write) =>
        Covers(transaction) ? LogAsync(transaction, write) : write;

    private static bool DeletesPrefix(TransactionStep step) => step.Kind == StepKind.DeletePrefix;

    private static bool DeletesRange(RangeStep step) =>
        step is RangeStep.Delete { Keys: { IsOneKey: false, IsEmpty: false } }
        || (step is RangeStep.Nested nested && Covers(nested.Transaction));

    private static KeyInterval[] PrefixesOf(ImmutableArray<TransactionStep> steps) =>
        [.. steps.Where(DeletesPrefix).Select(step => KeyInterval.ForPrefix(step.Key))];

    /// <summary>The deletions of ranges in the branches that have run.</summary>
    private static IEnumerable<(KeyInterval Keys, long Count)> DeletionsOf(RangeTransaction transaction, RangeResult result) =>
        (result.Succeeded ? transaction.Then : transaction.Else).Zip(result.Steps).SelectMany(ran => ran.First switch
        {
            RangeStep.Nested nested => DeletionsOf(nested.Transaction, ran.Second.Nested!),
            RangeStep.Delete delete when DeletesRange(delete) => [(delete.Keys, ran.Second.Count)],
            _ => [],
        });

    private static string Describe(KeyInterval keys) => KeyInterval.ForPrefix(keys.Start).End.Span.SequenceEqual(keys.End.Span)
        ? $"with the prefix {PrintableText.Quote(keys.Start.Span)}"
        : $"from {PrintableText.Quote(keys.Start.Span)} up to {PrintableText.Quote(keys.End.Span)}";

    private async Task<WriteOutcome> LogAsync(Transaction transaction, string? caller, Task<WriteOutcome> write)
    {
        var outcome = await write;
        if (outcome is { Error: null, Transaction: { } result })
        {
            var steps = result.Succeeded ? transaction.Then : transaction.Else;
            var singleKeys = steps.Zip(result.Steps).Count(ran => ran.First.Kind == StepKind.Delete && !ran.Second.IsNone);
            Log(caller, PrefixesOf(steps), result.Deleted - singleKeys, outcome.Revision);
        }
        else if (outcome.Error is { Error: KevaError.OutcomeUnknown })
        {
            // A deletion that goes group by group knows how many keys it has deleted so far.
            var prefixes = PrefixesOf(transaction.Then.AddRange(transaction.Else));
            if (outcome.Transaction is { Deleted: > 0 and var deleted })
            {
                Log(caller, prefixes, deleted, outcome.Revision);
            }

            Log(caller, prefixes, count: null, revision: 0);
        }

        return outcome;
    }

    private async Task<RangeOutcome> LogAsync(RangeTransaction transaction, Task<RangeOutcome> write)
    {
        var outcome = await write;
        if (outcome is { Error: null, Result: { } result })
        {
            var deletions = DeletionsOf(transaction, result).ToArray();
            Log(transaction.Caller, [.. deletions.Select(one => one.Keys)], deletions.Sum(one => one.Count), outcome.Revision);
        }
        else if (outcome.Error is { Error: KevaError.OutcomeUnknown })
        {
            var deletions = transaction.AllSteps.OfType<RangeStep.Delete>().Where(DeletesRange);
            Log(transaction.Caller, [.. deletions.Select(one => one.Keys)], count: null, revision: 0);
        }

        return outcome;
    }

    /// <param name="count">Null if the outcome is unknown.</param>
    private void Log(string? token, KeyInterval[] ranges, long? count, long revision)
    {
        if (ranges is [])
        {
            return;
        }

        var caller = string.IsNullOrEmpty(token) ? "somebody without a token" : PrintableText.Sanitize(token);
        var unlisted = ranges.Length - MaxListed;
        var keys = string.Join(" or ", ranges.Take(MaxListed).Select(Describe))
            + (unlisted > 0 ? $" or in {CountText.Of(unlisted, "more range")}" : "");
        if (count is { } known)
        {
            var noun = known == 1 ? "key" : "keys";
            var verb = known == 1 ? "was" : "were";
            AccessLog.KeysDeleted(logger, known, noun, keys, verb, caller, revision);
        }
        else
        {
            AccessLog.KeysPerhapsDeleted(logger, keys, caller);
        }
    }
}
