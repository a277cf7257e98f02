using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Versions;

namespace Keva.Node.Group.Watching;

/// <summary>Takes the earlier values of some keys out of a list of changes. The changes of all other keys stay as they are.</summary>
internal sealed class PurgedChanges(IReadOnlyList<KeyInterval> purged)
{
    private readonly HashSet<byte[]> changedLater = new(BytesComparer.Instance);

    /// <summary>The revision of the oldest change that was replaced or added; null if there is none.</summary>
    public long? LowestRevision { get; private set; }

    /// <summary>Returns the changes without the values. No revision has fewer changes than before.</summary>
    public List<KeyChange> RemoveValues(ReadOnlySpan<KeyChange> changes)
    {
        var newestFirst = new List<KeyChange>(changes.Length);
        for (var i = changes.Length - 1; i >= 0; i--)
        {
            var change = changes[i];
            foreach (var gap in GapsBefore(change))
            {
                newestFirst.Add(gap);
                LowestRevision = change.Revision;
            }

            var replacement = ReplacementOf(change);
            newestFirst.Add(replacement ?? change);
            if (replacement is not null)
            {
                LowestRevision = change.Revision;
            }
        }

        newestFirst.Reverse();
        return newestFirst;
    }

    /// <summary>
    /// A change that makes the history refuse all readers of the prefix who would need it. It has the form of a deleted space, which
    /// leaves such a gap, too.
    /// </summary>
    private static KeyChange GapOf(ReadOnlySpan<byte> prefix, long revision) =>
        new(KeyChangeKind.Deleted, revision, KeyValueRecord.KeyOnly(SystemKeys.Spaces.Span, prefix));

    private static KeyValueRecord WithoutValue(KeyValueRecord record) =>
        KeyValueRecord.Create(new RecordView(record.KeySpan, default, record.CreateRevision, record.ModRevision, record.Version));

    /// <summary>If the keys have come from another group, its history still has their values. So nobody may ask for that time.</summary>
    private KeyChange[] GapsBefore(KeyChange change)
    {
        if (SliceEvent.FromChange(change) is not { ClosedAt: not null } arrival)
        {
            return [];
        }

        var arrived = purged.Where(keys => !keys.Intersect(arrival.Keys).IsEmpty);
        return [.. arrived.Select(keys => GapOf(keys.CommonPrefix.Span, change.Revision))];
    }

    /// <summary>Call this for the newest change first. Returns null if the change stays as it is.</summary>
    private KeyChange? ReplacementOf(KeyChange change)
    {
        var key = change.Record.KeySpan;
        if (!IsPurged(VersionKeys.SubjectOf(key)))
        {
            return null;
        }

        if (SystemKeys.Contains(key))
        {
            // No client sees the change of a version's record, but a checkpoint would save its value. A backup needs the rest.
            return change.Kind == KeyChangeKind.Set ? change with { Record = WithoutValue(change.Record) } : null;
        }

        var isLatest = changedLater.Add(key.ToArray());
        if (isLatest || change.Kind != KeyChangeKind.Set)
        {
            return change with { Previous = default };
        }

        // With the zero byte, the gap spares the longer keys that begin with this key.
        return GapOf([.. key, 0], change.Revision);
    }

    private bool IsPurged(ReadOnlySpan<byte> key)
    {
        for (var i = 0; i < purged.Count; i++)
        {
            if (purged[i].Contains(key))
            {
                return true;
            }
        }

        return false;
    }
}
