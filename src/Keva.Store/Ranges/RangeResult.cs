namespace Keva.Store.Ranges;

/// <summary>Why the store refuses a <see cref="RangeTransaction"/>. A refused transaction has no effect.</summary>
internal enum RangeRefusal
{
    None,

    /// <summary>Some of the keys belong to a space.</summary>
    InSpace,

    /// <summary>A put wants to keep a part of a key that does not exist.</summary>
    NoKey,
    NoLease,
    TooManyOfLease,
    AnswerTooLarge,

    /// <summary>The steps together would search the whole store several times.</summary>
    TooMuchWork,

    /// <summary>The node no longer knows the keys at the wanted revision.</summary>
    Compacted,
    FutureRevision,
}

/// <summary>The result of one <see cref="RangeStep"/>.</summary>
/// <param name="Records">The records that the step has read, or the previous records if the step asked for them.</param>
/// <param name="Count">How many keys the step's interval contained, regardless of a limit and of filters.</param>
/// <param name="HasMore">Whether the limit has left out a record.</param>
internal readonly record struct RangeStepResult(
    IReadOnlyList<KeyValueRecord> Records, long Count = 0, bool HasMore = false, RangeResult? Nested = null);

/// <summary>What a <see cref="RangeTransaction"/> did.</summary>
/// <param name="Succeeded">Whether all conditions held.</param>
/// <param name="Steps">One result for each step of the branch that ran.</param>
internal sealed record RangeResult(bool Succeeded, IReadOnlyList<RangeStepResult> Steps)
{
    public RangeRefusal Refusal { get; init; }

    /// <summary>What the answer counts towards <see cref="RangeTransaction.MaxAnswerBytes"/>.</summary>
    public long AnswerBytes { get; init; }
}
