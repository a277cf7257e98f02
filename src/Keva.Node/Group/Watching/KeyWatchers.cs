using System.Threading.Channels;
using Keva.Node.Memory;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Node.Group.Watching;

/// <summary>
/// Tracks which watchers watch which key prefixes. A change costs one lookup for each distinct length among the watched prefixes. The
/// number of watchers of other keys does not affect that cost.
/// </summary>
internal sealed class KeyWatchers
{
    private readonly Dictionary<byte[], WatcherGroup> groups = new(BytesComparer.Instance);
    private readonly SortedList<int, int> lengths = [];

    public int Count { get; private set; }

    /// <summary>
    /// Whether the change concerns watchers of this prefix. The empty prefix matches all keys except the store's internal ones.
    /// </summary>
    public static bool IsMatch(ReadOnlySpan<byte> prefix, in KeyChange change) => IsMatch(prefix, change.Record.Key.Span);

    /// <inheritdoc cref="IsMatch(ReadOnlySpan{byte}, in KeyChange)"/>
    public static bool IsMatch(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> key) =>
        key.StartsWith(prefix) && (!prefix.IsEmpty || !SystemKeys.Contains(key));

    /// <summary>Whether a change of some key with this beginning may concern watchers of the prefix.</summary>
    public static bool MayAffect(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> beginning) =>
        beginning.StartsWith(prefix) ? IsMatch(prefix, beginning) : prefix.StartsWith(beginning);

    public int CountOf(ReadOnlySpan<byte> prefix) =>
        groups.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(prefix, out var group) ? group.Watchers.Count : 0;

    public void Add(ReadOnlyMemory<byte> prefix, ChannelWriter<KeyChanges> watcher)
    {
        var key = prefix.ToArray();
        if (!groups.TryGetValue(key, out var group))
        {
            groups[key] = group = new WatcherGroup(key);
            lengths[key.Length] = lengths.GetValueOrDefault(key.Length) + 1;
        }

        group.Watchers.Add(watcher);
        Count++;
    }

    public void Remove(ReadOnlyMemory<byte> prefix, ChannelWriter<KeyChanges> watcher)
    {
        var key = prefix.ToArray();
        if (groups.TryGetValue(key, out var group) && group.Watchers.Remove(watcher))
        {
            Count--;
            if (group.Watchers.Count == 0)
            {
                RemoveGroup(key);
            }
        }
    }

    /// <summary>Hands over the watchers of some prefixes. The target must have no watchers of these prefixes.</summary>
    public void MoveTo(KeyWatchers target, Func<ReadOnlyMemory<byte>, bool> isMoved)
    {
        foreach (var group in groups.Values.Where(group => isMoved(group.Prefix)).ToArray())
        {
            RemoveGroup(group.Prefix);
            Count -= group.Watchers.Count;
            target.groups.Add(group.Prefix, group);
            target.lengths[group.Prefix.Length] = target.lengths.GetValueOrDefault(group.Prefix.Length) + 1;
            target.Count += group.Watchers.Count;
        }
    }

    /// <summary>
    /// Reports the changes to all watchers that they concern. If a watcher does not read its changes in time, its watch ends.
    /// </summary>
    public void Notify(IReadOnlyList<KeyChange> changes, long revision)
    {
        if (Count == 0)
        {
            return;
        }

        var lookup = groups.GetAlternateLookup<ReadOnlySpan<byte>>();
        var concerned = new List<WatcherGroup>();
        foreach (var change in changes)
        {
            var key = change.Record.Key.Span;
            for (var i = 0; i < lengths.Count; i++)
            {
                var length = lengths.GetKeyAtIndex(i);
                if (length <= key.Length && lookup.TryGetValue(key[..length], out var group) && IsMatch(key[..length], change))
                {
                    if (group.Pending.Count == 0)
                    {
                        concerned.Add(group);
                    }

                    group.Pending.Add(change);
                }
            }
        }

        foreach (var group in concerned)
        {
            Notify(group, new KeyChanges(group.Pending, revision));
            group.Pending = [];
        }

        RemoveEmpty(concerned);
    }

    /// <summary>Notifies all watchers that they have received all changes up to this revision.</summary>
    public void NotifyProgress(long revision)
    {
        var nothing = new KeyChanges([], revision);
        foreach (var group in groups.Values)
        {
            Notify(group, nothing);
        }

        RemoveEmpty([.. groups.Values]);
    }

    /// <summary>Notifies one watcher that it has received all changes up to this revision, unless its watch has ended.</summary>
    public void NotifyProgress(ReadOnlyMemory<byte> prefix, ChannelWriter<KeyChanges> watcher, long revision)
    {
        if (groups.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(prefix.Span, out var group) && group.Watchers.Contains(watcher)
            && !TryNotify(watcher, new KeyChanges([], revision)))
        {
            Remove(prefix, watcher);
        }
    }

    /// <summary>Ends all watches of the prefixes whose keys leave for another Raft group at <paramref name="revision"/>.</summary>
    public void CompleteMoved(Func<byte[], bool> isMoved, long revision)
    {
        var concerned = groups.Values.Where(group => isMoved(group.Prefix)).ToList();

        // Send the watchers the revision of the move. The Raft group that now has the keys starts at that revision, so the watchers can
        // resume there.
        concerned.ForEach(group => Notify(group, new KeyChanges([], revision)));
        Complete(concerned);
    }

    /// <summary>Ends all watches that may cover keys with this beginning.</summary>
    public void CompleteAffected(ReadOnlyMemory<byte> beginning) =>
        Complete([.. groups.Values.Where(group => MayAffect(group.Prefix, beginning.Span))]);

    /// <summary>Ends all watches.</summary>
    public void Complete() => Complete([.. groups.Values]);

    private static bool TryNotify(ChannelWriter<KeyChanges> watcher, KeyChanges changes)
    {
        if (watcher.TryWrite(changes))
        {
            return true;
        }

        WatchBacklog.Queue.EndAsTooSlow(watcher);
        return false;
    }

    private void Complete(List<WatcherGroup> ended)
    {
        foreach (var group in ended)
        {
            foreach (var watcher in group.Watchers)
            {
                watcher.TryComplete();
            }

            Count -= group.Watchers.Count;
            RemoveGroup(group.Prefix);
        }
    }

    private void Notify(WatcherGroup group, KeyChanges changes) =>
        Count -= group.Watchers.RemoveWhere(watcher => !TryNotify(watcher, changes));

    private void RemoveEmpty(List<WatcherGroup> notified)
    {
        foreach (var group in notified)
        {
            if (group.Watchers.Count == 0)
            {
                RemoveGroup(group.Prefix);
            }
        }
    }

    private void RemoveGroup(byte[] prefix)
    {
        groups.Remove(prefix);
        if (--lengths[prefix.Length] == 0)
        {
            lengths.Remove(prefix.Length);
        }
    }

    private sealed class WatcherGroup(byte[] prefix)
    {
        public byte[] Prefix => prefix;

        public HashSet<ChannelWriter<KeyChanges>> Watchers { get; } = [];

        public List<KeyChange> Pending { get; set; } = [];
    }
}
