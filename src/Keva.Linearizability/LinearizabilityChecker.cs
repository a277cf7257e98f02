namespace Keva.Linearizability;

/// <summary>
/// Decides whether a history is linearizable (Herlihy and Wing, 1990). In a linearizable history, every operation can be assigned a moment
/// between its invocation and its completion. If a plain dictionary executes the operations one by one at these moments, it must give the
/// same answers as the history. At the beginning, no key has a value.
/// <para>
/// A history is linearizable if the history of each single key is linearizable (Herlihy and Wing's locality theorem). So each key is
/// checked separately. The check is deterministic: its result depends only on the history.
/// </para>
/// </summary>
public static class LinearizabilityChecker
{
    /// <summary>
    /// The default limit on the number of search steps for each key. If each set operation writes a unique value, the search needs far
    /// fewer steps than this. At worst, this many steps take a few seconds and a few hundred megabytes. If many sets write the same value
    /// at the same time, the limit may be too low.
    /// </summary>
    public const long DefaultStepLimit = 2_000_000;

    /// <param name="history">The operations in any order.</param>
    /// <param name="stepLimit">If a key needs more steps than this, the result is <see cref="Verdict.Undecided"/>.</param>
    public static CheckResult Check(IEnumerable<Operation> history, long stepLimit = DefaultStepLimit)
    {
        var steps = 0L;
        string? undecidedKey = null;
        foreach (var ofKey in history.Select(RequireWellFormed)
            .GroupBy(operation => operation.Key, StringComparer.Ordinal)
            .OrderBy(group => group.Key, StringComparer.Ordinal))
        {
            var operations = ofKey.ToArray();
            var search = KeySearch.Run(operations, stepLimit);
            steps += search.Steps;
            if (search.Verdict == Verdict.Violation)
            {
                return new CheckResult(Verdict.Violation, steps, ViolationExplanation.Explain(operations, stepLimit));
            }

            undecidedKey ??= search.Verdict == Verdict.Undecided ? ofKey.Key : null;
        }

        return new CheckResult(undecidedKey is null ? Verdict.Ok : Verdict.Undecided, steps, UndecidedKey: undecidedKey);
    }

    /// <summary>Returns the same verdict as <see cref="Check"/>, but does not search for the operations that explain a violation.</summary>
    public static Verdict Evaluate(IEnumerable<Operation> history, long stepLimit = DefaultStepLimit)
    {
        var verdict = Verdict.Ok;
        foreach (var ofKey in history.Select(RequireWellFormed).GroupBy(operation => operation.Key, StringComparer.Ordinal))
        {
            switch (KeySearch.Run(ofKey.ToArray(), stepLimit).Verdict)
            {
                case Verdict.Violation:
                    return Verdict.Violation;
                case Verdict.Undecided:
                    verdict = Verdict.Undecided;
                    break;
                default:
                    break;
            }
        }

        return verdict;
    }

    private static Operation RequireWellFormed(Operation operation) =>
        Validate(operation) is { } malformed
            ? throw new ArgumentException($"{malformed}: {operation}", nameof(operation))
            : operation;

    private static string? Validate(Operation operation) => operation switch
    {
        { Kind: OperationKind.Set, Value: null } => "A set must have a value",
        { Kind: OperationKind.Delete, Existed: false, Value: not null } => "A delete that found no key must have no value",
        _ when operation.Completed < operation.Invoked => "An operation must not complete before its invocation",
        _ => null,
    };
}
