using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Group.Watching;

/// <summary>
/// The latest changes of keys, for watchers that reconnect. For each revision, the history contains either all changes or none.
/// </summary>
/// <param name="maxBytes">
/// The maximum size of all changes together. The size of a change includes its key, its value and some overhead. A larger revision is not
/// kept, and neither is any revision before it, because the history has no gaps.
/// </param>
/// <param name="rememberedKeys">How many keys and prefixes of dropped changes the history remembers.</param>
internal sealed class KeyHistory(long maxBytes, int rememberedKeys = 8192)
{
    private readonly CompactedChanges? compacted = rememberedKeys > 0 ? new(rememberedKeys) : null;

    // This is a list and not a queue, so that a watcher's missed changes can be found without reading all older changes. Dropped changes
    // stay at the front of the list and are removed in bulk, because each removal moves all other changes.
    private readonly List<KeyChange> changes = [];
    private int dropped;

    // All changes after this revision are either in this history or summarized in CompactedChanges.
    private long startRevision;

    public long MaxBytes { get; set; } = maxBytes;

    /// <summary>All changes after this revision are in this history.</summary>
    public long From { get; private set; }

    /// <summary>The last revision of the store.</summary>
    public long Revision { get; private set; }

    public int Count => changes.Count - dropped;

    /// <summary>The revision of the oldest change; null if there is none.</summary>
    public long? FirstRevision => Count > 0 ? changes[dropped].Revision : null;

    public long Bytes { get; private set; }

    /// <summary>The total size in bytes of all changes that were ever added.</summary>
    public long BytesAdded { get; private set; }

    /// <summary>Sorts a round's late changes among the others. Within a revision, the late changes come first on every replica.</summary>
    public static List<KeyChange> Merge(IEnumerable<KeyChange> late, IEnumerable<KeyChange> earlier) =>
        [.. late.Concat(earlier).OrderBy(change => change.Revision)];

    /// <summary>Forgets everything, and starts again at this revision of the store.</summary>
    /// <param name="before">The latest changes up to this revision, without gaps. They may include a <see cref="Digest"/>.</param>
    public void Begin(long revision, IReadOnlyList<KeyChange> before)
    {
        changes.Clear();
        dropped = 0;
        compacted?.Clear();
        startRevision = before.Count > 0 ? before[0].Revision - 1 : revision;
        From = startRevision;
        Bytes = 0;
        if (before.FirstOrDefault(IsDigest) is { Record.IsNone: false } digest && digest.Revision == From + 1)
        {
            LoadDigest(digest.Record.KeySpan[SystemKeys.HistoryDigest.Length..]);
        }

        Add([.. before.Where(change => !IsDigest(change))], revision);
    }

    /// <summary>
    /// Returns what this history knows about the time before <see cref="FirstRevision"/>, for a checkpoint. The digest has the form of a
    /// change at that revision: the deletion of an internal key. So no watcher sees it.
    /// </summary>
    public KeyChange Digest()
    {
        var start = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(start, startRevision);
        var key = KeyValueRecord.KeyOnly([.. SystemKeys.HistoryDigest, .. start], compacted!.Encode());
        return new KeyChange(KeyChangeKind.Deleted, FirstRevision!.Value, key);
    }

    /// <summary>Adds the changes since the last call, in order. The changes of a round may have revisions that have passed.</summary>
    /// <param name="share">A lower limit, because the node's other groups need memory, too. It spares the latest new revision.</param>
    public void Add(IReadOnlyList<KeyChange> next, long revision, long share = long.MaxValue)
    {
        var firstOvertaken = next.Count > 0 && next[0].Revision <= Revision ? FirstAfter(next[0].Revision - 1) : changes.Count;
        var overtaken = changes.Count - firstOvertaken;
        var summarized = 0L;
        for (var i = 0; i < next.Count; i++)
        {
            var bytes = next[i].Bytes;
            changes.Add(next[i]);
            Bytes += bytes;
            BytesAdded += bytes;
            summarized = next[i].IsSummary ? next[i].Revision : summarized;
        }

        if (overtaken > 0)
        {
            Merge(next, changes.GetRange(firstOvertaken, overtaken)).CopyTo(CollectionsMarshal.AsSpan(changes)[firstOvertaken..]);
        }

        Revision = revision;
        var spared = next.Count > 0 ? next[^1].Revision : long.MaxValue;
        while (Count > 0
            && changes[dropped].Revision is var oldest
            && (Bytes > MaxBytes || oldest <= Math.Max(summarized, From) || (Bytes > share && oldest < spared)))
        {
            DropOldestRevision();
        }

        if (dropped > changes.Count / 2)
        {
            changes.RemoveRange(0, dropped);
            dropped = 0;
        }
    }

    /// <summary>
    /// Forgets all values of these keys, except the present ones. A reader who would need such a value finds its changes compacted.
    /// </summary>
    /// <returns>The revision of the oldest change that is different now; null if there is none.</returns>
    public long? Purge(IReadOnlyList<KeyInterval> keys)
    {
        var purge = new PurgedChanges(keys);
        var remaining = purge.RemoveValues(CollectionsMarshal.AsSpan(changes)[dropped..]);
        changes.Clear();
        changes.AddRange(remaining);
        dropped = 0;
        Bytes = changes.Sum(change => change.Bytes);
        return purge.LowestRevision;
    }

    /// <summary>
    /// Returns the changes of all keys with this prefix since the given revision; null if some of these changes may have been compacted.
    /// </summary>
    /// <remarks>Also returns null if the keys were in another Raft group for a while, because this history lacks that time.</remarks>
    public IReadOnlyList<KeyChange>? Since(long revision, ReadOnlyMemory<byte> prefix) =>
        Since(revision, prefix, change => MovedKeys.ReturnsKeys(change, prefix.Span) || MovedKeys.ArriveAfter(change, prefix, revision));

    /// <summary>
    /// Like <see cref="Since(long, ReadOnlyMemory{byte})"/>, for a reader that gets the rest from the other groups. Returns null if keys
    /// have appeared or vanished, and no group has a change for that.
    /// </summary>
    public IReadOnlyList<KeyChange>? OwnSince(long revision, ReadOnlyMemory<byte> prefix, SpaceTable table) =>
        Since(revision, prefix, change => MovedKeys.LeavesGap(change, prefix, table));

    /// <summary>Whether keys of the interval have arrived that another group may have changed after the revision.</summary>
    public bool HaveArrived(long revision, KeyInterval keys)
    {
        foreach (ref readonly var change in CollectionsMarshal.AsSpan(changes)[FirstAfter(revision)..])
        {
            if (SliceEvent.FromChange(change) is { } arrival && revision < arrival.ClosedAt && !arrival.Keys.Intersect(keys).IsEmpty)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Returns the changes of all keys since the given revision. Changes that the history has already dropped are left out.
    /// </summary>
    public IReadOnlyList<KeyChange> After(long revision) => changes[FirstAfter(revision)..];

    private static bool IsDigest(KeyChange change) => change.Record.KeySpan.StartsWith(SystemKeys.HistoryDigest);

    private List<KeyChange>? Since(long revision, ReadOnlyMemory<byte> prefix, Func<KeyChange, bool> isGap)
    {
        if (AreCompacted(revision, prefix.Span))
        {
            return null;
        }

        var missed = new List<KeyChange>();
        foreach (ref readonly var change in CollectionsMarshal.AsSpan(changes)[FirstAfter(revision)..])
        {
            if (SystemKeys.Contains(change.Record.KeySpan) && isGap(change))
            {
                return null;
            }

            if (KeyWatchers.IsMatch(prefix.Span, change))
            {
                missed.Add(change);
            }
        }

        return missed;
    }

    private void LoadDigest(ReadOnlySpan<byte> digest)
    {
        if (BinaryPrimitives.TryReadInt64LittleEndian(digest, out var start) && compacted?.TryAddAll(digest[sizeof(long)..]) == true)
        {
            startRevision = start;
        }
    }

    private void DropOldestRevision()
    {
        var oldest = changes[dropped].Revision;
        From = Math.Max(From, oldest);
        for (; dropped < changes.Count && changes[dropped].Revision == oldest; dropped++)
        {
            if (compacted is not null)
            {
                var returned = MovedKeys.ReturningWith(changes[dropped]);
                var changed = returned.IsEmpty ? changes[dropped].Record.Key : returned;
                var beginning = SliceEvent.FromChange(changes[dropped]) is { ClosedAt: not null } arrival
                    ? arrival.Keys.CommonPrefix
                    : changed;
                compacted.Add(beginning.Span, oldest);
            }

            Bytes -= changes[dropped].Bytes;
            changes[dropped] = default;
        }
    }

    private int FirstAfter(long revision)
    {
        var start = dropped;
        var end = changes.Count;
        while (start < end)
        {
            var middle = (start + end) / 2;
            (start, end) = changes[middle].Revision > revision ? (start, middle) : (middle + 1, end);
        }

        return start;
    }

    private bool AreCompacted(long revision, ReadOnlySpan<byte> prefix) =>
        revision < From && (revision < startRevision || compacted is null || compacted.MayAffect(prefix, revision));
}
