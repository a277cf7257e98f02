using Keva.Linearizability;

namespace Keva.Tests.Linearizability;

/// <summary>
/// Applies the definition of linearizability literally: tries every order of the operations, and every subset of the operations with
/// unknown outcome. Skips only states that have already failed (same remaining operations, same value). Suitable for a dozen operations at
/// most.
/// </summary>
internal static class BruteForceChecker
{
    public static bool IsLinearizable(IEnumerable<Operation> history) =>
        history.GroupBy(operation => operation.Key, StringComparer.Ordinal).All(ofKey =>
            CanContinue(ofKey.ToArray(), left: (1 << ofKey.Count()) - 1, held: null, failedTries: []));

    private static bool CanContinue(Operation[] operations, int left, long? held, HashSet<(int Left, long? Held)> failedTries)
    {
        bool IsLeft(int index) => (left & (1 << index)) != 0;
        var indexes = Enumerable.Range(0, operations.Length).Where(IsLeft).ToArray();
        if (indexes.All(index => operations[index].Completed is null))
        {
            return true;
        }

        if (failedTries.Contains((left, held)))
        {
            return false;
        }

        var canGoOn = indexes.Any(next =>
            !indexes.Any(other => operations[other].Completed < operations[next].Invoked)
            && Answers(operations[next], held)
            && CanContinue(operations, left & ~(1 << next), Effect(operations[next], held), failedTries));
        if (!canGoOn)
        {
            failedTries.Add((left, held));
        }

        return canGoOn;
    }

    private static bool Answers(Operation operation, long? held) => operation switch
    {
        { Completed: null } => true,
        { Kind: OperationKind.Read } => operation.Value == held,
        { Existed: { } existed } when existed != held is not null => false,
        { Kind: OperationKind.Delete, Value: { } removed } => removed == held,
        _ => true,
    };

    private static long? Effect(Operation operation, long? held) => operation.Kind switch
    {
        OperationKind.Set => operation.Value,
        OperationKind.Delete => null,
        _ => held,
    };
}
