namespace Keva.Linearizability;

/// <summary>The result of the search through the operations on one key.</summary>
/// <param name="Order">After <see cref="Verdict.Ok"/>, the operations in an order that explains all answers.</param>
internal sealed record KeySearch(Verdict Verdict, long Steps, IReadOnlyList<Operation> Order)
{
    /// <summary>
    /// Searches for a valid order in two passes. The first pass covers only the set operations and the reads that returned a value. If no
    /// order explains this subset, no order explains the whole history. The second pass covers all operations. It takes longer, because it
    /// must also explain answers that say only whether the key existed, and any write can explain such an answer.
    /// </summary>
    public static KeySearch Run(IReadOnlyCollection<Operation> operations, long stepLimit)
    {
        var valuesOnly = Search(
            operations
                .Where(operation => operation.Kind != OperationKind.Delete && operation.Value is not null)
                .Select(operation => operation with { Existed = null }),
            stepLimit);
        return valuesOnly.Verdict == Verdict.Violation ? valuesOnly : Search(operations, stepLimit);
    }

    private static KeySearch Search(IEnumerable<Operation> operations, long stepLimit)
    {
        if (KeyBlocks.TryBuild(operations) is not { } blocks)
        {
            return new KeySearch(Verdict.Violation, 0, []);
        }

        var search = new BlockSearch(blocks);
        var verdict = search.Run(stepLimit);
        return new KeySearch(verdict, search.Steps, verdict == Verdict.Ok ? search.Order.ToArray() : []);
    }
}
