using System.Buffers;
using System.Buffers.Binary;

namespace Keva.Extensions.Caching;

/// <summary>
/// The stored form of a cache entry. The first byte says whether the entry has a sliding expiration. If so, three time values of 8 bytes
/// each follow. The remaining bytes are the cached value. An entry without sliding expiration needs no time values, because the time to
/// live of its Keva key is enough.
/// </summary>
internal readonly record struct CacheEntry(CacheLifetime Lifetime, ReadOnlyMemory<byte> Value)
{
    private const byte Fixed = 0;
    private const byte Sliding = 1;
    private const int SlidingHeader = 1 + (3 * sizeof(long));

    public static byte[] Write(CacheLifetime lifetime, in ReadOnlySequence<byte> value)
    {
        var header = lifetime.Sliding is null ? 1 : SlidingHeader;
        var bytes = GC.AllocateUninitializedArray<byte>(checked(header + (int)value.Length));
        bytes[0] = lifetime.Sliding is null ? Fixed : Sliding;
        if (lifetime.Sliding is { } sliding)
        {
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(1), sliding.Ticks);
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(9), lifetime.Absolute?.UtcTicks ?? 0);
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(17), lifetime.Begun.UtcTicks);
        }

        value.CopyTo(bytes.AsSpan(header));
        return bytes;
    }

    /// <summary>Returns null if this version of the library cannot read the entry. The cache treats that as a miss.</summary>
    public static CacheEntry? Read(ReadOnlyMemory<byte> stored)
    {
        var bytes = stored.Span;
        if (bytes is [Fixed, ..])
        {
            return new CacheEntry(default, stored[1..]);
        }

        if (bytes is not [Sliding, ..] || bytes.Length < SlidingHeader)
        {
            return null;
        }

        var sliding = BinaryPrimitives.ReadInt64LittleEndian(bytes[1..]);
        return sliding > 0 && DateAt(bytes[9..]) is { } absolute && DateAt(bytes[17..]) is { } begun
            ? new CacheEntry(
                new CacheLifetime(TimeSpan.FromTicks(sliding), absolute == DateTimeOffset.MinValue ? null : absolute, begun),
                stored[SlidingHeader..])
            : null;
    }

    private static DateTimeOffset? DateAt(ReadOnlySpan<byte> bytes)
    {
        var ticks = BinaryPrimitives.ReadInt64LittleEndian(bytes);
        return ticks >= 0 && ticks <= DateTimeOffset.MaxValue.UtcTicks ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;
    }
}
