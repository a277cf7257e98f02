namespace Keva.Store.Checkpoints;

/// <summary>
/// The keys that changed since the last checkpoint delta was taken. Each key has its newest record, or no record if it was deleted. The
/// keys are always kept sorted, in a tree. So taking a delta only hands over that tree, and there is no pause for collecting and sorting,
/// however much has changed.
/// </summary>
internal sealed class DirtyRecords(long baseIndex)
{
    private KeyValueMap entries = new();
    private List<KeyInterval> deletedRanges = [];
    private long baseIndex = baseIndex;
    private DeltaLink next = new();

    public int Count => entries.Count;

    public long ContentBytes => entries.ContentBytes;

    public void Changed(KeyValueRecord record) => entries.Put(record);

    public void Deleted(ReadOnlySpan<byte> key) => entries.Put(KeyValueRecord.KeyOnly(key));

    public void DeletedRange(KeyInterval keys)
    {
        deletedRanges.Add(keys.Copy());
        entries.RemoveAll(keys);
    }

    /// <summary>Estimates how many runs of adjacent keys have changed. A run ends at a key whose successor has not changed.</summary>
    public long EstimateRuns(KeyValueMap current)
    {
        const int SampleSize = 32;
        var ends = entries.SampleOf(KeyInterval.UserKeys, SampleSize)
            .Select(changed => current.FirstIn(KeyInterval.UserKeys with { Start = KeyInterval.ForKey(changed.Key).End }))
            .Count(successor => !successor.IsNone && !entries.TryGet(successor.KeySpan, out _));
        return (long)Count * ends / SampleSize;
    }

    public CheckpointDelta TakeDelta(StoreMetadata metadata)
    {
        var delta = new CheckpointDelta(this, baseIndex, metadata, entries) { DeletedRanges = deletedRanges };
        entries = new KeyValueMap();
        deletedRanges = [];
        baseIndex = metadata.AppliedIndex;
        next.Delta = delta;
        next = delta.Successor;
        return delta;
    }

    /// <summary>
    /// Takes back a delta that may not have been written to the checkpoint, and marks its keys as changed again. The same happens to the
    /// keys of all later deltas. Those deltas depend on the returned one, so the next delta must replace them all.
    /// </summary>
    public void ReturnDelta(CheckpointDelta delta, KeyValueMap current)
    {
        if (delta.IsReturned)
        {
            return;
        }

        for (var lost = delta; lost is not null; lost = lost.Successor.Delta)
        {
            if (!lost.IsReturned)
            {
                lost.IsReturned = true;
                baseIndex = Math.Min(baseIndex, lost.BaseIndex);

                // A key that exists in one of these intervals was set after the deletion, so it is marked as changed, too.
                deletedRanges.AddRange(lost.DeletedRanges);
                MarkDirty(lost, current);
            }
        }
    }

    private void MarkDirty(CheckpointDelta delta, KeyValueMap current)
    {
        foreach (var change in delta)
        {
            // Do not use the record in the delta: the key may have changed since.
            if (current.TryGet(change.Key.Span, out var record))
            {
                Changed(record);
            }
            else
            {
                Deleted(change.Key.Span);
            }
        }
    }
}
