using Keva.Journal.Checkpoints;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Checkpoints;

namespace Keva.Node.Group.Checkpoints;

/// <summary>Converts records and metadata between the store's types and the checkpoint's types.</summary>
internal static class CheckpointRecords
{
    public static CheckpointRecord From(KeyValueRecord record) =>
        new(record.Key, record.KeptValue, record.CreateRevision, record.ModRevision, record.KeptVersion);

    /// <summary>
    /// Collects the changes for the checkpoint. This method is safe on any thread, but it should not run on an actor's thread, because it
    /// takes as long as serving many thousands of requests.
    /// </summary>
    /// <param name="delta">The changed records of the store.</param>
    /// <param name="past">The records to add to, or remove from, the history of key changes in the checkpoint.</param>
    public static CheckpointChange[] ChangesOf(CheckpointDelta delta, HistoryDelta past)
    {
        var changes = new CheckpointChange[delta.DeletedRanges.Count + (past.Removal is null ? 0 : 1) + delta.Count + past.AdditionCount];
        var count = 0;
        foreach (var keys in delta.DeletedRanges)
        {
            changes[count++] = new CheckpointChange(keys.Start, null) { RangeEnd = keys.End.ToArray() };
        }

        if (past.Removal is { } removal)
        {
            changes[count++] = removal;
        }

        foreach (var change in delta)
        {
            changes[count++] = new CheckpointChange(change.Key, change.IsDelete ? null : From(change.Record));
        }

        foreach (var change in past.Additions())
        {
            changes[count++] = change;
        }

        return changes;
    }

    public static RecordView View(in CheckpointRecord record) =>
        new(record.Key.Span, record.Value.Span, record.CreateRevision, record.ModRevision, record.Version);

    public static CheckpointMetadata Describe(StoreMetadata metadata, ClusterConfiguration configuration) =>
        new(
            new EntryId(new LogIndex(metadata.AppliedIndex), new Term(metadata.AppliedTerm)),
            metadata.Revision,
            metadata.StateHash,
            configuration);

    public static StoreMetadata ToStore(CheckpointMetadata metadata, long recordCount) =>
        new(metadata.Applied.Index.Value, metadata.Applied.Term.Value, metadata.Revision, recordCount, metadata.StateHash);
}
