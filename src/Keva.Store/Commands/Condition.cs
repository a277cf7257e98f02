namespace Keva.Store.Commands;

/// <summary>What a condition requires of a key. The numbers are part of the format of the log.</summary>
public enum ConditionKind : byte
{
    /// <summary>The key was last changed at this revision. Revision 0 requires that the key does not exist.</summary>
    RevisionIs = 1,

    /// <summary>The key exists.</summary>
    Exists = 2,

    /// <summary>The key exists and has this value.</summary>
    ValueIs = 3,

    /// <summary>
    /// The key names a session's entry in a lock queue (<see cref="StepKind.Join"/>), and this entry exists and is the first in its queue.
    /// </summary>
    IsFirst = 4,

    /// <summary>A number or the value of the key is equal to, less than or greater than a given one.</summary>
    Compare = 5,
}

/// <summary>A condition that a transaction checks for one key.</summary>
/// <param name="Revision">For <see cref="ConditionKind.RevisionIs"/>, and for a comparison of numbers; otherwise 0.</param>
/// <param name="Value">For <see cref="ConditionKind.ValueIs"/>, and for a comparison of values; otherwise empty.</param>
public readonly record struct Condition(ConditionKind Kind, ReadOnlyMemory<byte> Key, long Revision, ReadOnlyMemory<byte> Value)
{
    internal CompareTarget Target { get; init; }

    internal CompareOperator Operator { get; init; }

    /// <summary>
    /// If not empty, the condition must hold for every key from <see cref="Key"/> up to this one. Without such keys, it must hold for a
    /// missing key. Only a <see cref="Ranges.RangeTransaction"/> may have such a condition.
    /// </summary>
    internal ReadOnlyMemory<byte> End { get; init; }

    internal KeyInterval? Interval => End.IsEmpty ? null : new KeyInterval(Key, End);

    /// <summary>The oldest kind of transaction that can contain this condition.</summary>
    internal CommandKind RequiredKind
    {
        get
        {
            if (Kind == ConditionKind.Compare)
            {
                return CommandVersions.TransactionOf(CommandVersions.Comparisons);
            }

            if (SystemKeys.IsToken(Key.Span))
            {
                return CommandKind.TokenTransaction;
            }

            return Kind > ConditionKind.ValueIs ? CommandKind.TimedTransaction : CommandKind.Transaction;
        }
    }

    public static Condition RevisionIs(ReadOnlyMemory<byte> key, long revision) => new(ConditionKind.RevisionIs, key, revision, default);

    public static Condition Exists(ReadOnlyMemory<byte> key) => new(ConditionKind.Exists, key, 0, default);

    public static Condition ValueIs(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) => new(ConditionKind.ValueIs, key, 0, value);

    public static Condition IsFirst(ReadOnlyMemory<byte> place) => new(ConditionKind.IsFirst, place, 0, default);

    internal static Condition Compare(
        ReadOnlyMemory<byte> key, CompareTarget target, CompareOperator relation, long number, ReadOnlyMemory<byte> value = default) =>
        new(ConditionKind.Compare, key, number, value) { Target = target, Operator = relation };
}
