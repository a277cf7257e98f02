namespace Keva.Store.Checkpoints;

/// <summary>Describes the state that a checkpoint, a delta or a snapshot contains.</summary>
/// <param name="AppliedIndex">The index of the last entry whose effect is in the state; 0 before the first.</param>
/// <param name="AppliedTerm">The term of that entry.</param>
/// <param name="Revision">The revision of the store.</param>
/// <param name="RecordCount">How many records there are, including the store's internal records.</param>
/// <param name="StateHash">The hash of the state. It shows whether the content is complete and undamaged.</param>
internal readonly record struct StoreMetadata(
    long AppliedIndex,
    long AppliedTerm,
    long Revision,
    long RecordCount,
    UInt128 StateHash)
{
    /// <summary>
    /// Whether these numbers could come from a real state machine. Check this property for all metadata that comes from outside.
    /// </summary>
    public bool IsWellFormed =>
        AppliedIndex >= 0 && AppliedTerm >= 0 && Revision >= 0 && RecordCount >= 0
        && (AppliedIndex == 0) == (AppliedTerm == 0)
        && (AppliedIndex > 0 || Revision == 0) && (Revision > 0 || RecordCount == 0)
        && AppliedIndex <= MaxCounter && AppliedTerm <= MaxCounter && Revision <= MaxCounter;

    // No real counter reaches this limit. The limit is low enough that adding two counters cannot overflow.
    private const long MaxCounter = long.MaxValue / 2;
}
