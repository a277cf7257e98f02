namespace Keva.Linearizability;

/// <summary>
/// A group of operations on one key that take effect consecutively, with no other operation between them. A block is either a single
/// operation, or a set operation together with all operations that saw its value. A set and those operations form one block because no
/// other write to the key can come between them. To order blocks, the search only needs to know what the key must contain before a block,
/// what it contains after it, and the two times <paramref name="Start"/> and <paramref name="End"/>.
/// </summary>
/// <param name="Before">What the key must contain before the block: a condition of <see cref="RegisterState"/>.</param>
/// <param name="After">What the key contains after the block, whatever it contained before.</param>
/// <param name="Start">The latest invocation in the block. Everything that was completed earlier comes before the block.</param>
/// <param name="End">
/// The earliest completion in the block. Everything that was invoked later comes after the block. This time is earlier than
/// <paramref name="Start"/> if one operation of the block was completed before another one was invoked. In that case, the key must have
/// contained the block's value for the whole time between that completion and that invocation. <paramref name="End"/> is
/// <c>long.MaxValue</c> if no operation in the block was completed.
/// </param>
/// <param name="Operations">The block's operations, in an order that explains their answers.</param>
internal sealed record Block(int Before, int After, long Start, long End, IReadOnlyList<Operation> Operations)
{
    public static Block Create(int before, int after, IReadOnlyList<Operation> operations) =>
        new(
            before,
            after,
            operations.Max(operation => operation.Invoked),
            operations.Min(operation => operation.Completed ?? long.MaxValue),
            operations);

    /// <summary>Whether the block requires the key to be in exactly this state, and leaves the state unchanged.</summary>
    public bool IsNoOpIn(int state) => Before == state && After == state;
}
