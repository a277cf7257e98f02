using Keva.Raft;
using Keva.Store;

namespace Keva.Node.Group.State;

/// <summary>
/// The records that keys had at one revision, for all keys that have changed since. With them, a backup shows a later checkpoint at
/// that revision. They come from the history, so its limit bounds their size.
/// </summary>
internal sealed class UndoRecords(long revision, EntryId applied)
{
    private readonly SortedDictionary<ReadOnlyMemory<byte>, KeyValueRecord> records =
        new(Comparer<ReadOnlyMemory<byte>>.Create(static (one, other) => one.Span.SequenceCompareTo(other.Span)));

    public long Revision => revision;

    /// <summary>The last log entry that made no change after the revision. A repair compares it with the logs of replicas.</summary>
    public EntryId Applied => applied;

    /// <summary>The last later entry that made a change up to the revision, as a batch can; null if there is none.</summary>
    public EntryId? UpperBound { get; init; }

    /// <summary>False if a change did not know the record that it replaced.</summary>
    public bool IsComplete { get; private set; } = true;

    /// <summary>The keys in their order. A key that did not exist has no record.</summary>
    public IReadOnlyCollection<KeyValuePair<ReadOnlyMemory<byte>, KeyValueRecord>> All => records;

    public void Add(IReadOnlyList<KeyChange> changes)
    {
        foreach (var change in changes.Where(change => change.Revision > revision && SystemKeys.OutlivesCluster(change.Record.KeySpan)))
        {
            if (!IsComplete || (!change.IsSummary && records.ContainsKey(change.Record.Key)))
            {
                continue;
            }

            // A copy of the key does not keep the new value alive.
            records[change.Record.Key.ToArray()] = change.Previous;
            IsComplete = change.KnowsPrevious;
        }
    }
}
