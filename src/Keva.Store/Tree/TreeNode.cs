using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace Keva.Store.Tree;

/// <summary>
/// The common part of leaves and branches: up to <see cref="Capacity"/> keys in ascending order of their bytes.
/// </summary>
/// <remarks>
/// A comparison with a whole key costs a cache miss, because the key lies in its record and not in the node. So the node stores a number
/// for each key, called the head, and keeps all heads next to each other. The head consists of the eight bytes that follow the common
/// prefix of the node's keys. Neighbours like <c>users/0042317</c> and <c>users/0042318</c> share a long prefix, but the heads skip that
/// prefix, so they nearly always differ. So a search compares the heads, and needs to read only one or two whole keys.
/// </remarks>
internal abstract class TreeNode
{
    public const int Capacity = 64;

    /// <summary>A node with fewer keys than this is merged or refilled, except the root and the nodes at the right edge.</summary>
    public const int MinCount = Capacity / 4;

    // All keys of the node share at least this many leading bytes.
    private int commonLength;
    private HeadLine heads;
    private RecordLine records;

    public int Count { get; private set; }

    public bool IsFull => Count == Capacity;

    public bool IsUnderfull => Count < MinCount;

    public KeyValueRecord this[int position] => records[position];

    /// <summary>Returns the position of the key, or the position at which it would be inserted.</summary>
    public int Find(ReadOnlySpan<byte> key, out bool found)
    {
        found = false;
        if (key.Length >= commonLength)
        {
            // First assume that the key has the common prefix of this node's keys. If the node contains the key, this search usually finds
            // it without reading any other record. If the search does not find the key, the code below checks the assumption and corrects
            // the position.
            var position = FindByHead(key, out found);
            if (found || commonLength == 0)
            {
                return position;
            }

            var beginning = key[..commonLength].SequenceCompareTo(records[0].KeySpan[..commonLength]);
            if (beginning == 0)
            {
                return position;
            }

            return beginning < 0 ? 0 : Count;
        }

        return key.SequenceCompareTo(records[0].KeySpan[..commonLength]) < 0 ? 0 : Count;
    }

    /// <summary>Replaces the record at this position by another one with the same key.</summary>
    public void Replace(int position, KeyValueRecord record) => records[position] = record;

    /// <summary>
    /// Throws <see cref="StoreInvariantException"/> if the keys are not in order, or if a stored head does not match its key.
    /// </summary>
    public void CheckOrder()
    {
        for (var i = 0; i < Count; i++)
        {
            var key = records[i].KeySpan;
            StoreInvariant.Check(i == 0 || records[i - 1].KeySpan.SequenceCompareTo(key) < 0, "the keys in a node are in ascending order");
            StoreInvariant.Check(key.StartsWith(records[0].KeySpan[..commonLength]), "the keys in a node share their beginning");
            StoreInvariant.Check(heads[i] == HeadOf(key, commonLength), "a head consists of the bytes behind the shared beginning");
        }

        for (var i = Count; i < Capacity; i++)
        {
            StoreInvariant.Check(records[i].IsNone, "a free position holds no record");
        }
    }

    /// <summary>Inserts a key that the node does not contain, at the position that <see cref="Find"/> returned.</summary>
    protected void InsertKey(int position, KeyValueRecord record)
    {
        StoreInvariant.Check(!IsFull, "a full node is split before it takes another key");
        Span<KeyValueRecord> recordSpan = records;
        Span<ulong> headSpan = heads;
        recordSpan[position..Count].CopyTo(recordSpan[(position + 1)..]);
        headSpan[position..Count].CopyTo(headSpan[(position + 1)..]);
        recordSpan[position] = record;
        Count++;

        var key = record.KeySpan;
        if (Count == 1)
        {
            commonLength = key.Length;
        }
        else
        {
            var neighbour = recordSpan[position == 0 ? 1 : 0].KeySpan;
            var shared = neighbour[..commonLength].CommonPrefixLength(key);
            if (shared < commonLength)
            {
                commonLength = shared;
                FillHeads();
                return;
            }
        }

        headSpan[position] = HeadOf(key, commonLength);
    }

    protected void RemoveKeys(int from, int count)
    {
        Span<KeyValueRecord> recordSpan = records;
        Span<ulong> headSpan = heads;
        recordSpan[(from + count)..Count].CopyTo(recordSpan[from..]);
        headSpan[(from + count)..Count].CopyTo(headSpan[from..]);
        recordSpan[(Count - count)..Count].Clear();
        Count -= count;
        if (Count == 0)
        {
            commonLength = 0;
        }
    }

    /// <summary>
    /// Moves keys to a neighbour. The caller must choose <paramref name="at"/> so that the neighbour's keys stay in order.
    /// </summary>
    protected void MoveKeys(int from, int count, TreeNode target, int at)
    {
        Span<KeyValueRecord> source = records;
        Span<KeyValueRecord> destination = target.records;
        destination[at..target.Count].CopyTo(destination[(at + count)..]);
        source.Slice(from, count).CopyTo(destination[at..]);
        target.Count += count;
        RemoveKeys(from, count);
        FindCommonLength();
        target.FindCommonLength();
    }

    private int FindByHead(ReadOnlySpan<byte> key, out bool found)
    {
        ReadOnlySpan<ulong> line = heads;
        var head = HeadOf(key, commonLength);
        CountHeads(line[..Count], head, out var below, out var equal);

        // Compare whole keys only among those with an equal head. There is rarely more than one.
        var low = below;
        var high = below + equal;
        while (low < high)
        {
            var middle = (int)((uint)(low + high) >> 1);
            var comparison = records[middle].KeySpan.SequenceCompareTo(key);
            if (comparison == 0)
            {
                found = true;
                return middle;
            }

            if (comparison < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        found = false;
        return low;
    }

    /// <summary>
    /// Counts the heads that are less than the given head, and those that are equal to it. It reads all heads: reading a few dozen adjacent
    /// numbers is faster than a binary search, in which each step waits for memory.
    /// </summary>
    private static void CountHeads(ReadOnlySpan<ulong> line, ulong head, out int below, out int equal)
    {
        var wanted = Vector256.Create(head);
        var belowCounts = Vector256<ulong>.Zero;
        var equalCounts = Vector256<ulong>.Zero;
        while (line.Length >= Vector256<ulong>.Count)
        {
            // If a comparison is true, its vector lane has all bits set, which is -1.
            var lane = Vector256.Create(line);
            belowCounts -= Vector256.LessThan(lane, wanted);
            equalCounts -= Vector256.Equals(lane, wanted);
            line = line[Vector256<ulong>.Count..];
        }

        below = (int)Vector256.Sum(belowCounts);
        equal = (int)Vector256.Sum(equalCounts);
        foreach (var other in line)
        {
            below += other < head ? 1 : 0;
            equal += other == head ? 1 : 0;
        }
    }

    private void FindCommonLength()
    {
        // The keys are in order, so the common prefix of the first and the last key is common to all keys.
        commonLength = Count == 0 ? 0 : records[0].KeySpan.CommonPrefixLength(records[Count - 1].KeySpan);
        FillHeads();
    }

    private void FillHeads()
    {
        for (var i = 0; i < Count; i++)
        {
            heads[i] = HeadOf(records[i].KeySpan, commonLength);
        }
    }

    /// <summary>
    /// Returns eight bytes of the key as a number that sorts the same way as the bytes. If the key is too short, it is padded with zeros,
    /// so different keys can have equal heads: <c>a</c> and <c>a\0</c>.
    /// </summary>
    private static ulong HeadOf(ReadOnlySpan<byte> key, int offset)
    {
        var rest = key[offset..];
        if (rest.Length >= sizeof(ulong))
        {
            return BinaryPrimitives.ReadUInt64BigEndian(rest);
        }

        Span<byte> padded = stackalloc byte[sizeof(ulong)];
        padded.Clear();
        rest.CopyTo(padded);
        return BinaryPrimitives.ReadUInt64BigEndian(padded);
    }

    [InlineArray(Capacity)]
    private struct HeadLine
    {
        private ulong first;
    }

    [InlineArray(Capacity)]
    private struct RecordLine
    {
        private KeyValueRecord first;
    }
}
