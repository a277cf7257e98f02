using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Keva.Node.Group.Watching;

/// <summary>
/// Remembers the revision at which each key last changed, long after <see cref="KeyHistory"/> has dropped the change itself. So a watcher
/// that reconnects can resume if the keys that it watches are unchanged, no matter how often other keys have changed meanwhile.
/// </summary>
/// <remarks>
/// If many changed keys share a prefix, this class remembers only the prefix instead of each key. An unchanged key may then count as
/// changed, but a changed key never counts as unchanged.
/// </remarks>
/// <param name="maxCount">The most keys and prefixes that this object remembers.</param>
internal sealed class CompactedChanges(int maxCount)
{
    private const int MaxPrefixBytes = 128;
    private const int EntryHeadSize = sizeof(long) + 1;

    /// <summary>For each prefix, the last revision at which a key with this prefix changed.</summary>
    private readonly Dictionary<byte[], long> changes = new(BytesComparer.Instance);

    public void Clear() => changes.Clear();

    public void Add(ReadOnlySpan<byte> key, long revision)
    {
        var bySpan = changes.GetAlternateLookup<ReadOnlySpan<byte>>();
        ref var latest = ref CollectionsMarshal.GetValueRefOrAddDefault(bySpan, key[..Math.Min(key.Length, MaxPrefixBytes)], out _);
        latest = Math.Max(latest, revision);
        if (changes.Count == maxCount)
        {
            var sorted = changes.Select(change => (Beginning: change.Key, Revision: change.Value)).ToArray();
            Array.Sort(sorted, static (x, y) => x.Beginning.AsSpan().SequenceCompareTo(y.Beginning));
            changes.Clear();
            Summarize(sorted, maxCount / 2);
        }
    }

    /// <summary>For each entry: revision, int64, little endian | length of the prefix, one byte | prefix.</summary>
    public byte[] Encode()
    {
        var bytes = new byte[changes.Keys.Sum(beginning => EntryHeadSize + beginning.Length)];
        var rest = bytes.AsSpan();
        foreach (var (beginning, revision) in changes)
        {
            BinaryPrimitives.WriteInt64LittleEndian(rest, revision);
            rest[sizeof(long)] = (byte)beginning.Length;
            beginning.CopyTo(rest[EntryHeadSize..]);
            rest = rest[(EntryHeadSize + beginning.Length)..];
        }

        return bytes;
    }

    /// <summary>Adds the entries that <see cref="Encode"/> has written. Returns false if the last entry is incomplete.</summary>
    public bool TryAddAll(ReadOnlySpan<byte> entries)
    {
        while (entries.Length >= EntryHeadSize && EntryHeadSize + entries[sizeof(long)] is var size && size <= entries.Length)
        {
            Add(entries[EntryHeadSize..size], BinaryPrimitives.ReadInt64LittleEndian(entries));
            entries = entries[size..];
        }

        return entries.IsEmpty;
    }

    /// <summary>Whether a key with this prefix may have changed after this revision.</summary>
    public bool MayAffect(ReadOnlySpan<byte> prefix, long since)
    {
        foreach (var (beginning, revision) in changes)
        {
            if (revision > since && KeyWatchers.MayAffect(prefix, beginning))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Stores the changes in a limited number of dictionary entries (<paramref name="limit"/>). If there are more changes, one entry for a
    /// common prefix replaces the changes of several keys. Each group of keys with the same prefix gets an equal share of the entries, so
    /// that one busy group cannot crowd out the others.
    /// </summary>
    /// <param name="sorted">The changes, ordered by key.</param>
    private void Summarize(ReadOnlySpan<(byte[] Beginning, long Revision)> sorted, int limit)
    {
        if (sorted.Length <= limit)
        {
            foreach (var (beginning, revision) in sorted)
            {
                changes.Add(beginning, revision);
            }

            return;
        }

        var common = sorted[0].Beginning.AsSpan().CommonPrefixLength(sorted[^1].Beginning);
        var groups = new List<Range>();
        for (var (start, end) = (0, 1); end <= sorted.Length; end++)
        {
            if (end == sorted.Length || NextByte(sorted[end]) != NextByte(sorted[start]))
            {
                groups.Add(start..end);
                start = end;
            }
        }

        if (groups.Count > limit)
        {
            var latest = 0L;
            foreach (var (_, revision) in sorted)
            {
                latest = Math.Max(latest, revision);
            }

            changes.Add(sorted[0].Beginning[..common], latest);
            return;
        }

        foreach (var group in groups)
        {
            Summarize(sorted[group], limit / groups.Count);
        }

        int NextByte((byte[] Beginning, long Revision) change) => change.Beginning.Length == common ? -1 : change.Beginning[common];
    }
}
