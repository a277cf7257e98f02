using System.Buffers;
using System.Runtime.InteropServices;
using Keva.Store.Backups;

namespace Keva.Node.Group.Feeds;

/// <summary>Consecutive changes of a feed in one array, so that a write costs the garbage collector no object.</summary>
internal sealed class FeedChunk(in Change first)
{
    // Small, because each of a hundred quiet groups may hold one chunk.
    private const int UsualBytes = 16 << 10;
    private const int HeaderSize = 16;

    private readonly byte[] bytes = GC.AllocateUninitializedArray<byte>(Math.Max(UsualBytes, HeaderSize + first.Size));
    private int length;

    /// <summary>The monotonic timestamp of the last change.</summary>
    public long ChangedAt { get; set; }

    public int Capacity => bytes.Length;

    /// <summary>The position after the last change.</summary>
    public FeedPosition End { get; private set; }

    public bool TryAdd(FeedPosition end, in Change change)
    {
        var header = new Header(end.Index, end.Count, change.Size);
        if (HeaderSize + header.Size > bytes.Length - length)
        {
            return false;
        }

        MemoryMarshal.Write(bytes.AsSpan(length), header);
        change.Write(bytes.AsSpan(length + HeaderSize));
        length += HeaderSize + header.Size;
        End = end;
        return true;
    }

    /// <summary>Copies the changes after the position, and advances it. Returns false if the page has changes, and is full.</summary>
    public bool CopyTo(ArrayBufferWriter<byte> page, int maxBytes, ref FeedPosition position)
    {
        for (var at = 0; at < length;)
        {
            var (index, count, size) = MemoryMarshal.Read<Header>(bytes.AsSpan(at));
            at += HeaderSize + size;
            if (!new FeedPosition(index, count).IsAfter(position))
            {
                continue;
            }

            if (page.WrittenCount > 0 && page.WrittenCount + size > maxBytes)
            {
                return false;
            }

            page.Write(bytes.AsSpan(at - size, size));
            position = new FeedPosition(index, count);
        }

        return true;
    }

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Header(long Index, int Count, int Size);
}
