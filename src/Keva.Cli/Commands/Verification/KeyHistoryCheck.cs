using Keva.Linearizability;

namespace Keva.Cli.Commands.Verification;

/// <summary>A consistency guarantee that the answers of the cluster violate.</summary>
internal enum Guarantee
{
    /// <summary>An acknowledged write is gone.</summary>
    AcknowledgedWrites,

    /// <summary>
    /// The answers are not linearizable: no single copy of the data could have given them. In most cases, a read has returned an old value.
    /// </summary>
    Linearizability,
}

/// <summary>The result of checking the history of one key.</summary>
/// <param name="Verdict">Whether some sequential order of the operations explains all answers.</param>
/// <param name="Violated">The violated guarantee; null if there is none.</param>
/// <param name="Violation">The operations that contradict each other; null if none do.</param>
internal sealed record KeyResult(Verdict Verdict, Guarantee? Violated = null, Violation? Violation = null);

/// <summary>
/// Checks the history of one key. If the answers contradict each other, it finds out whether a write was lost or a read was wrong. The two
/// cases are hard to tell apart, because in both a read misses an acknowledged write.
/// </summary>
internal static class KeyHistoryCheck
{
    /// <summary>
    /// The maximum number of steps in the search for a valid order of operations. A limit is needed because every step stays in memory. A
    /// short history needs far fewer steps than this.
    /// </summary>
    private const long StepLimit = 100_000;

    /// <param name="operations">
    /// The operations of the clients. Each <see cref="Operation.Note"/> is the name of the node that was asked.
    /// </param>
    /// <param name="lastReads">The final reads of the key, which were sent to different nodes after all other operations had ended.</param>
    public static KeyResult Check(IReadOnlyList<Operation> operations, IReadOnlyList<Operation> lastReads)
    {
        var verdict = LinearizabilityChecker.Evaluate([.. operations, .. lastReads], StepLimit);
        if (verdict == Verdict.Undecided && lastReads.Count > 0 && IsViolation(operations))
        {
            // The final reads made the search too long, but the other operations already prove a violation.
            return Check(operations, []);
        }

        if (verdict != Verdict.Violation)
        {
            return new KeyResult(verdict);
        }

        // The answer to a delete says whether the key existed. If the contradiction remains without that detail, leave the detail out, so
        // that the explanation is easier to follow.
        Operation[] simpler = [.. operations.Select(operation => operation with { Existed = null })];
        return Explain(IsViolation([.. simpler, .. lastReads]) ? simpler : operations, lastReads);
    }

    /// <summary>Whether the operations violate linearizability.</summary>
    public static bool IsViolation(IEnumerable<Operation> operations) =>
        LinearizabilityChecker.Evaluate(operations, StepLimit) == Verdict.Violation;

    private static KeyResult Explain(IReadOnlyList<Operation> operations, IReadOnlyList<Operation> lastReads)
    {
        // If the final read on every node contradicts the writes, a write was lost. The other reads are not needed to show that.
        var writes = operations.Where(operation => operation.IsWrite).ToArray();
        if (lastReads.Count > 0
            && lastReads.All(read => IsViolation([.. writes, read]))
            && LinearizabilityChecker.Check([.. writes, .. lastReads], StepLimit).Violation is { } loss)
        {
            return new KeyResult(Verdict.Violation, Guarantee.AcknowledgedWrites, loss);
        }

        Operation[] all = [.. operations, .. lastReads];
        var isLost = LinearizabilityChecker.Evaluate(WithUncertainWrites(all), StepLimit) == Verdict.Ok
            && !NodesOf(all).Any(node => !IsViolation(all.Where(each => each.IsWrite || each.Note != node)));
        return new KeyResult(
            Verdict.Violation,
            isLost ? Guarantee.AcknowledgedWrites : Guarantee.Linearizability,
            LinearizabilityChecker.Check(all, StepLimit).Violation);
    }

    /// <summary>
    /// Returns a changed copy of the history. If no read returned the value of a write, the copy treats that write as unacknowledged. If
    /// the changed history is linearizable, the caller concludes that one of the writes that no read saw was lost. But if a single node has
    /// returned all the wrong answers, the caller blames the reads of that node instead.
    /// </summary>
    private static IEnumerable<Operation> WithUncertainWrites(Operation[] all)
    {
        var shown = all.Where(each => each.Kind == OperationKind.Read && each.Value is not null).Select(each => each.Value).ToHashSet();
        return all.Select(each => each.IsWrite && !shown.Contains(each.Value) ? each with { Completed = null } : each);
    }

    private static IEnumerable<string?> NodesOf(Operation[] all) => all.Select(each => each.Note).Distinct(StringComparer.Ordinal);
}
