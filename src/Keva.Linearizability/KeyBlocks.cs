namespace Keva.Linearizability;

/// <summary>
/// The operations on one key, arranged in blocks. If each write has a unique value, a read shows which write it saw. Then each write and
/// the reads that saw it form one block, so the checker has few orders left to try.
/// </summary>
/// <param name="Required">The blocks that took effect, ordered by <see cref="Block.Start"/>.</param>
/// <param name="Optional">
/// The writes that may or may not have taken effect: their outcome is unknown, and no answer contains the value that they wrote. They are
/// grouped by their effect, and each group is ordered by <see cref="Block.Start"/>.
/// </param>
internal sealed record KeyBlocks(IReadOnlyList<Block> Required, IReadOnlyList<IReadOnlyList<Block>> Optional)
{
    /// <summary>
    /// Returns null if an answer is impossible in every order. That is the case if no set wrote the value in the answer, if only a later
    /// set wrote it, or if the value had already been replaced or deleted.
    /// </summary>
    public static KeyBlocks? TryBuild(IEnumerable<Operation> operations)
    {
        var byInvocation = operations.OrderBy(operation => operation.Invoked).ToArray();
        var blocks = new List<Block>();
        foreach (var operation in byInvocation.Where(operation => !RevealsValue(operation)))
        {
            AddValueless(operation, blocks);
        }

        var nextShared = RegisterState.FirstShared;
        foreach (var ofValue in byInvocation.Where(RevealsValue).GroupBy(operation => operation.Value!.Value))
        {
            var sets = ofValue.Where(operation => operation.Kind == OperationKind.Set).ToArray();
            var observers = ofValue.Where(operation => operation.Kind != OperationKind.Set).ToArray();
            if (sets.Length > 1)
            {
                AddShared(sets, observers, observers.Length > 0 ? nextShared++ : RegisterState.Present, blocks);
            }
            else if (sets.Length == 0 || !TryAddWhole(sets[0], observers, blocks))
            {
                return null;
            }
        }

        var ordered = blocks.OrderBy(block => block.Start).ThenBy(block => block.End).ToArray();
        return new KeyBlocks(
            ordered.Where(block => block.End != long.MaxValue).ToArray(),
            ordered
                .Where(block => block.End == long.MaxValue)
                .GroupBy(block => block.After)
                .OrderBy(group => group.Key)
                .Select(group => group.ToArray())
                .ToArray());
    }

    private static bool RevealsValue(Operation operation) =>
        operation.Kind == OperationKind.Set || (operation.IsOutcomeKnown && operation.Value is not null);

    private static void AddValueless(Operation operation, List<Block> blocks)
    {
        if (operation.Kind == OperationKind.Delete)
        {
            blocks.Add(Block.Create(ConditionOf(operation), RegisterState.Absent, [operation]));
        }
        else if (operation.IsOutcomeKnown)
        {
            blocks.Add(Block.Create(RegisterState.Absent, RegisterState.Absent, [operation]));
        }
    }

    private static void AddShared(Operation[] sets, Operation[] observers, int state, List<Block> blocks)
    {
        blocks.AddRange(sets.Select(set => Block.Create(ConditionOf(set), state, [set])));
        blocks.AddRange(observers.Select(observer => Block.Create(
            state, observer.Kind == OperationKind.Delete ? RegisterState.Absent : state, [observer])));
    }

    /// <summary>
    /// Adds a block that contains the set operation, the reads that saw its value, and the delete that removed the value, if there was one.
    /// The reads are ordered by invocation time, which is always a correct order.
    /// </summary>
    private static bool TryAddWhole(Operation set, Operation[] observers, List<Block> blocks)
    {
        var readers = observers.Where(observer => observer.Kind == OperationKind.Read);
        var deletes = observers.Where(observer => observer.Kind == OperationKind.Delete).ToArray();
        var isPossible = deletes.Length <= 1
            && observers.All(observer => observer.Completed >= set.Invoked && deletes.All(delete => observer.Invoked <= delete.Completed));
        var after = deletes.Length > 0 ? RegisterState.Absent : RegisterState.Present;
        blocks.Add(Block.Create(ConditionOf(set), after, [set, .. readers, .. deletes]));
        return isPossible;
    }

    private static int ConditionOf(Operation write) => (write.IsOutcomeKnown ? write.Existed : null) switch
    {
        true => RegisterState.Present,
        false => RegisterState.Absent,
        null => RegisterState.Any,
    };
}
