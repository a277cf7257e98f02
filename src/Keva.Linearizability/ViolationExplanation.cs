using System.Globalization;
using System.Text;

namespace Keva.Linearizability;

/// <summary>
/// A history that is not linearizable may have thousands of operations. This class picks the few that a person should look at. It uses one
/// fact: if an answer is left out, so that its operation has an unknown outcome, the history can only become easier to explain. So if the
/// history still cannot be explained after one answer was left out, that answer is not needed to show the violation.
/// </summary>
internal sealed class ViolationExplanation
{
    private const int MaxPrefixLines = 8;

    // Narrowing a violation down to a few operations takes hundreds of searches. A search that takes more steps than this is abandoned. The
    // explanation then shows a few more operations than necessary.
    private const long ShrinkStepLimit = 20_000;

    private readonly Operation[] byCompletion;
    private readonly Operation[] unknown;
    private readonly long stepLimit;

    private ViolationExplanation(IReadOnlyList<Operation> operations, long stepLimit)
    {
        byCompletion = operations.Where(operation => operation.IsOutcomeKnown).OrderBy(operation => operation.Completed).ToArray();
        unknown = operations.Where(operation => !operation.IsOutcomeKnown).ToArray();
        this.stepLimit = stepLimit;
    }

    /// <param name="operations">The operations on one key. No order explains them.</param>
    public static Violation Explain(IReadOnlyList<Operation> operations, long stepLimit)
    {
        var explanation = new ViolationExplanation(operations, stepLimit);
        var answers = explanation.FirstImpossibleAnswer();
        var offender = explanation.byCompletion[answers - 1];
        var prefix = explanation.Search(explanation.byCompletion[..(answers - 1)], stepLimit).Order;
        var conflict = explanation.WithoutRedundantReads(
            explanation.WithObservedWrites(explanation.Shrink(explanation.byCompletion[..answers])), offender);
        return new Violation(offender.Key, prefix, offender, conflict, Describe(offender, answers, operations.Count, prefix, conflict));
    }

    /// <summary>
    /// Returns the smallest n for which no order of the operations explains the first n answers. The answers are counted in the order of
    /// their arrival.
    /// </summary>
    private int FirstImpossibleAnswer()
    {
        var possible = 0;
        var impossible = byCompletion.Length;
        while (impossible - possible > 1)
        {
            var middle = (possible + impossible) / 2;
            if (Search(byCompletion[..middle], stepLimit).Verdict == Verdict.Violation)
            {
                impossible = middle;
            }
            else
            {
                possible = middle;
            }
        }

        return impossible;
    }

    /// <summary>
    /// Leaves out answers as long as the rest still cannot be explained. It first leaves out large groups of answers, then smaller groups,
    /// and finally single answers, until every remaining answer is necessary (after Zeller and Hildebrandt, 2002, "Simplifying and
    /// isolating failure-inducing input").
    /// </summary>
    private Operation[] Shrink(Operation[] known)
    {
        for (var size = Math.Max(1, known.Length / 2); ;)
        {
            var before = known.Length;
            for (var start = 0; start < known.Length;)
            {
                Operation[] fewer = [.. known[..start], .. known[Math.Min(known.Length, start + size)..]];
                if (Search(fewer, Math.Min(stepLimit, ShrinkStepLimit)).Verdict == Verdict.Violation)
                {
                    known = fewer;
                }
                else
                {
                    start += size;
                }
            }

            if (size == 1 && known.Length == before)
            {
                return known;
            }

            size = Math.Max(1, size / 2);
        }
    }

    /// <summary>
    /// Searches all operations, but uses only the answers of the operations in <paramref name="known"/>. All other operations are treated
    /// as if their answers were lost.
    /// </summary>
    private KeySearch Search(Operation[] known, long limit)
    {
        var kept = known.ToHashSet(ReferenceEqualityComparer.Instance);
        var forgotten = byCompletion.Where(operation => !kept.Contains(operation)).Select(operation => operation with { Completed = null });
        return KeySearch.Run([.. known, .. forgotten, .. unknown], limit);
    }

    /// <summary>Returns the given operations, together with the writes that produced the values which those operations saw.</summary>
    private Operation[] WithObservedWrites(Operation[] known)
    {
        var kept = known.ToHashSet(ReferenceEqualityComparer.Instance);
        var seen = known.Where(operation => operation.Value is not null).Select(operation => operation.Value!.Value).ToHashSet();
        return byCompletion.Concat(unknown)
            .Where(operation => kept.Contains(operation) || (operation.Kind == OperationKind.Set && seen.Contains(operation.Value!.Value)))
            .OrderBy(operation => operation.Invoked)
            .ToArray();
    }

    /// <summary>
    /// Leaves out reads that the contradiction no longer needs. For example, a read may serve only to prove that a set had taken effect by
    /// a certain time. If the set's own answer proves that too, the read can be left out.
    /// </summary>
    private Operation[] WithoutRedundantReads(Operation[] conflict, Operation offender)
    {
        foreach (var read in conflict.Where(operation => operation.Kind == OperationKind.Read && operation != offender))
        {
            Operation[] fewer = [.. conflict.Where(operation => operation != read)];
            if (Search([.. fewer.Where(operation => operation.IsOutcomeKnown)], Math.Min(stepLimit, ShrinkStepLimit)).Verdict
                == Verdict.Violation)
            {
                conflict = fewer;
            }
        }

        return conflict;
    }

    private static string Describe(
        Operation offender, int answers, int count, IReadOnlyList<Operation> prefix, IReadOnlyList<Operation> conflict)
    {
        var origin = conflict.Min(operation => operation.Invoked);
        var text = new StringBuilder();
        text.Append(
            CultureInfo.InvariantCulture,
            $"Key \"{offender.Key}\" is not linearizable. "
            + $"An order of its {count} operations explains the first {answers - 1} answers, but no order also explains the next one:\n");
        HistoryText.AppendLines(text, [offender], origin);
        text.Append("These operations contradict each other, whatever the others did (invoked, completed, operation):\n");
        HistoryText.AppendLines(text, conflict, origin);
        if (prefix.Count > 0)
        {
            text.Append("The order that explains the earlier answers ends with:\n");
            HistoryText.AppendLines(text, prefix.Skip(prefix.Count - MaxPrefixLines), origin);
        }

        return text.ToString();
    }
}
