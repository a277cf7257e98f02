using System.Collections;

namespace Keva.Store.Checkpoints;

/// <summary>
/// The changes that update a checkpoint to a later log index, which is the applied index in <see cref="Metadata"/>. Before the delta is
/// written, the checkpoint may be at any index from <see cref="BaseIndex"/> to that applied index. Each changed key occurs once, and the
/// keys are sorted. The content never changes, so any thread may read it.
/// </summary>
internal sealed class CheckpointDelta : IReadOnlyCollection<RecordChange>
{
    private readonly KeyValueMap changes;

    internal CheckpointDelta(DirtyRecords owner, long baseIndex, StoreMetadata metadata, KeyValueMap changes)
    {
        Owner = owner;
        BaseIndex = baseIndex;
        Metadata = metadata;
        this.changes = changes;
    }

    /// <summary>The delta contains all changes after this applied index.</summary>
    public long BaseIndex { get; }

    /// <summary>The state that the checkpoint holds after this delta.</summary>
    public StoreMetadata Metadata { get; }

    /// <summary>How many keys changed.</summary>
    public int Count => changes.Count;

    /// <summary>The total size of the keys and values in the delta.</summary>
    public long ContentBytes => changes.ContentBytes;

    /// <summary>
    /// The checkpoint must delete all keys in these intervals before it takes the other changes. Empty unless
    /// <see cref="StateMachine.SummarizeRemovalsAbove"/> was called.
    /// </summary>
    internal IReadOnlyList<KeyInterval> DeletedRanges { get; init; } = [];

    internal DirtyRecords Owner { get; }

    /// <summary>
    /// Points to the delta that was taken after this one. Only the thread that uses the state machine may use this property and
    /// <see cref="IsReturned"/>.
    /// </summary>
    internal DeltaLink Successor { get; } = new();

    internal bool IsReturned { get; set; }

    public IEnumerator<RecordChange> GetEnumerator()
    {
        foreach (var entry in changes.All())
        {
            yield return new RecordChange(entry);
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>
/// Points from one delta to the next. The link is a separate object, so that a reference to the link does not prevent the earlier delta
/// from being garbage collected.
/// </summary>
internal sealed class DeltaLink
{
    public CheckpointDelta? Delta { get; set; }
}
