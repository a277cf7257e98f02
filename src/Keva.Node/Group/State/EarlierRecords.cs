using Keva.Store;

namespace Keva.Node.Group.State;

/// <summary>Makes the store fill these records until it gets <see cref="ReleaseEarlierRecords"/>. There is no answer.</summary>
internal sealed record CollectEarlierRecords(EarlierRecords Records);

/// <summary>The store answers with the records, and never touches them again.</summary>
internal sealed record ReleaseEarlierRecords(EarlierRecords Records);

/// <summary>
/// The records that keys had at one revision, for all keys that have changed since. With them, a backup shows any later checkpoint at
/// that revision.
/// </summary>
internal sealed class EarlierRecords(long revision)
{
    // The node of the tree, and the headers of two arrays.
    private const int BytesPerKey = 128;

    private readonly SortedDictionary<ReadOnlyMemory<byte>, KeyValueRecord> records =
        new(Comparer<ReadOnlyMemory<byte>>.Create(static (one, other) => one.Span.SequenceCompareTo(other.Span)));

    private long bytes;

    public long Revision => revision;

    /// <summary>False if a change was missed, did not know the record that it replaced, or exceeded the limit.</summary>
    public bool IsComplete { get; private set; } = true;

    /// <summary>The keys in their order. A key that did not exist has no record.</summary>
    public IReadOnlyCollection<KeyValuePair<ReadOnlyMemory<byte>, KeyValueRecord>> All => records;

    public void Add(IReadOnlyList<KeyChange> changes, long maxBytes)
    {
        foreach (var change in changes.Where(change => change.Revision > revision && SystemKeys.OutlivesCluster(change.Record.KeySpan)))
        {
            if (!IsComplete || (!change.IsSummary && records.ContainsKey(change.Record.Key)))
            {
                continue;
            }

            // A copy of the key does not keep the new value alive.
            records[change.Record.Key.ToArray()] = change.Previous;
            bytes += BytesPerKey + change.Record.Key.Length + (change.Previous.IsNone ? 0 : change.Previous.Size);
            if (!change.KnowsPrevious || bytes > maxBytes)
            {
                GiveUp();
            }
        }
    }

    public void GiveUp()
    {
        IsComplete = false;
        records.Clear();
    }
}
