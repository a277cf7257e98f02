using System.Text;

namespace Keva.Linearizability;

/// <summary>
/// Checks the revisions in the answers of a store. The store must raise its revision by one with each write that takes
/// effect. So a revision is a position in the order of all writes. A history that passes is strictly serializable over
/// all keys together, and not only linearizable for each key. At the beginning, no key has a value.
/// </summary>
public static class RevisionCheck
{
    /// <param name="history">The operations in any order. Answers without revisions are not checked.</param>
    /// <param name="hasAllKeys">
    /// Whether the history contains the writes on all keys of the store. If so, the history must account for every revision.
    /// </param>
    /// <param name="startRevision">The revision of the store at the beginning.</param>
    public static CheckResult Check(IEnumerable<Operation> history, bool hasAllKeys = true, long startRevision = 0)
    {
        var operations = history.OrderBy(operation => operation.Invoked).ToArray();
        var order = RevisionOrder.Build(operations);
        var violation = FindDuplicateRevision(order)
            ?? FindRealTimeViolation(order)
            ?? order.Placed.Select(placed => FindWrongAnswer(order, placed)).FirstOrDefault(found => found is not null)
            ?? (hasAllKeys ? FindMissingRevision(order, startRevision) : null);
        return new CheckResult(violation is null ? Verdict.Ok : Verdict.Violation, operations.Length, violation);
    }

    private static Violation? FindDuplicateRevision(RevisionOrder order) =>
        order.Conflict is { } both ? Describe("Two writes have the same revision.", both[^1], both) : null;

    /// <summary>If operation A was completed before operation B was invoked, A must also come before B in revision order.</summary>
    private static Violation? FindRealTimeViolation(RevisionOrder order)
    {
        var byCompletion = order.Placed
            .Where(placed => placed.Operation.IsOutcomeKnown)
            .OrderBy(placed => placed.Operation.Completed)
            .ToArray();
        var completed = 0;
        PlacedOperation? highest = null;
        foreach (var placed in order.Placed.OrderBy(placed => placed.Operation.Invoked))
        {
            for (; completed < byCompletion.Length && byCompletion[completed].Operation.Completed < placed.Operation.Invoked; completed++)
            {
                highest = highest is null || byCompletion[completed].Position > highest.Position ? byCompletion[completed] : highest;
            }

            if (highest?.Position > placed.Position)
            {
                var problem = placed.MadeRevision
                    ? $"A write has revision {placed.Revision}, but the store was at {highest.Revision} before it began."
                    : $"An answer has revision {placed.Revision}, but the store was at {highest.Revision} before the request.";
                return Describe(problem, placed.Operation, [highest.Operation, placed.Operation]);
            }
        }

        return null;
    }

    /// <summary>The answer of an operation must be consistent with the preceding write to the same key.</summary>
    private static Violation? FindWrongAnswer(RevisionOrder order, PlacedOperation placed)
    {
        var operation = placed.Operation;
        if (!operation.IsOutcomeKnown)
        {
            return null;
        }

        var last = order.WriteBefore(placed);
        if (operation is { Kind: OperationKind.Read, Value: not null, ModRevision: { } modRevision }
            && (last?.Revision != modRevision || !HasValue(last) || last.Operation.Value != operation.Value))
        {
            var problem = order.WriteAt(modRevision) is null
                ? $"A read at revision {placed.Revision} saw a value of revision {modRevision}, "
                    + "but no write of that value has that revision."
                : $"A read at revision {placed.Revision} saw the value of revision {modRevision}, "
                    + "but the last write before it left something else.";
            return Describe(problem, operation, ConflictOf(order.WriteAt(modRevision), last, operation));
        }

        if (operation.ExpectedRevision is > 0 and var wanted
            && !(HasValue(last) && last!.Revision == wanted)
            && !MayHaveCreated(order, operation, last, wanted))
        {
            return Describe(
                $"The write at revision {placed.Revision} required that the key's last change was revision {wanted}, but it was not.",
                operation,
                ConflictOf(last, operation));
        }

        return IsExplained(order, operation, last)
            ? null
            : Describe(
                $"The answer at revision {placed.Revision} does not match the last write on the key before it.",
                operation,
                ConflictOf(last, operation));
    }

    /// <summary>
    /// Whether the key could have been in the state that the operation's answer reports. Writes whose outcome and revision are both unknown
    /// may have come between the last known write and the operation. If one of these writes sets the key, this method accepts an answer
    /// that the key existed. If one of them deletes the key, the method accepts an answer that the key was missing. So this method finds
    /// fewer errors than <see cref="LinearizabilityChecker"/>.
    /// </summary>
    private static bool IsExplained(RevisionOrder order, Operation operation, PlacedOperation? last) => ExistedBefore(operation) switch
    {
        true =>
            (HasValue(last) && (operation.Kind == OperationKind.Set || operation.Value is null || operation.Value == last!.Operation.Value))
                || MayHaveChanged(order, operation, OperationKind.Set),
        false => !HasValue(last) || MayHaveChanged(order, operation, OperationKind.Delete),
        null => true,
    };

    /// <summary>
    /// A revision is missing if no known write created it. A write of unknown outcome must then have created that revision. Each such write
    /// can explain only one revision, and only if the write was invoked before the store reached that revision. By Hall's theorem, counting
    /// these writes is enough to show that each missing revision can be matched with a different write. If n revisions are missing up to
    /// revision R, at least n such writes must have been invoked before the store reached R. This must hold for every missing revision R.
    /// </summary>
    private static Violation? FindMissingRevision(RevisionOrder order, long startRevision)
    {
        var lowest = LowestRevisions(order);
        var missing = 0;
        var possible = 0;
        var revision = startRevision;
        foreach (var placed in order.Placed)
        {
            // If the operation created its revision, only earlier revisions can be missing. If it only saw its revision, that revision can
            // be missing, too.
            for (var last = placed.MadeRevision ? placed.Revision - 1 : placed.Revision; revision < last;)
            {
                if (order.WriteAt(++revision) is not null)
                {
                    continue;
                }

                for (missing++; possible < lowest.Length && lowest[possible] < revision;)
                {
                    possible++;
                }

                if (missing > possible)
                {
                    return Describe(
                        $"No known write made revision {revision}. Up to there, {missing} revisions have no known write, but at most "
                        + $"{possible} writes of unknown outcome can have made them. So a write took effect twice, or somebody else wrote.",
                        placed.Operation,
                        ConflictOf(order.WriteAt(revision - 1), order.WriteAt(revision + 1), placed.Operation));
                }
            }
        }

        return null;
    }

    /// <summary>
    /// For each write without a revision, returns the highest revision that any answer had reported before that write was invoked. The
    /// result is sorted.
    /// </summary>
    private static long[] LowestRevisions(RevisionOrder order)
    {
        var byCompletion = order.Placed
            .Where(placed => placed.Operation.IsOutcomeKnown)
            .OrderBy(placed => placed.Operation.Completed)
            .ToArray();
        var lowest = new long[order.Unplaced.Count];
        var completed = 0;
        var highest = 0L;
        for (var index = 0; index < lowest.Length; index++)
        {
            for (;
                completed < byCompletion.Length && byCompletion[completed].Operation.Completed < order.Unplaced[index].Invoked;
                completed++)
            {
                highest = Math.Max(highest, byCompletion[completed].Revision);
            }

            lowest[index] = highest;
        }

        return lowest;
    }

    private static bool? ExistedBefore(Operation operation) => operation.Kind switch
    {
        OperationKind.Read => operation.Value is not null,
        _ => operation.Existed ?? (operation is { Kind: OperationKind.Delete, Value: not null } ? true : null),
    };

    private static bool HasValue(PlacedOperation? last) => last is { Operation.Kind: OperationKind.Set };

    /// <summary>
    /// Whether a write of unknown outcome and unknown revision could have changed the key before <paramref name="seen"/>.
    /// </summary>
    private static bool MayHaveChanged(RevisionOrder order, Operation seen, OperationKind kind) =>
        order.Unplaced.Any(write =>
            write.Kind == kind && write.Invoked <= seen.Completed && string.Equals(write.Key, seen.Key, StringComparison.Ordinal));

    /// <summary>
    /// Whether a set of unknown outcome could have created this revision, after the key's last write with a known revision.
    /// </summary>
    private static bool MayHaveCreated(RevisionOrder order, Operation seen, PlacedOperation? last, long revision) =>
        revision > (last?.Revision ?? 0) && order.WriteAt(revision) is null && MayHaveChanged(order, seen, OperationKind.Set);

    private static Operation[] ConflictOf(PlacedOperation? one, PlacedOperation? other, Operation operation) =>
        new[] { one?.Operation, other?.Operation, operation }.OfType<Operation>().Distinct().OrderBy(each => each.Invoked).ToArray();

    private static Operation[] ConflictOf(PlacedOperation? one, Operation operation) => ConflictOf(one, null, operation);

    private static Violation Describe(string problem, Operation offender, IReadOnlyList<Operation> conflict)
    {
        var text = new StringBuilder(problem).Append('\n');
        HistoryText.AppendLines(text, conflict, conflict.Min(operation => operation.Invoked));
        var key = conflict.All(operation => string.Equals(operation.Key, offender.Key, StringComparison.Ordinal)) ? offender.Key : null;
        return new Violation(key, [], offender, conflict, text.ToString());
    }
}
