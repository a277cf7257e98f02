using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Keva.Store.Layouts;

/// <summary>Hashes the stem of a spread key onto a part. The log and the clients depend on the result, so it must never change.</summary>
internal static class ConsistentHash
{
    public static int PartOf(ReadOnlySpan<byte> stem, int parts)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(stem, hash);
        return JumpHash(BinaryPrimitives.ReadUInt64LittleEndian(hash), parts);
    }

    // Jump consistent hash (Lamping and Veach, 2014): if a bucket is added, keys move only into that bucket.
    private static int JumpHash(ulong hash, int buckets)
    {
        var bucket = 0L;
        for (var next = 0L; next < buckets; next = (long)((bucket + 1) * ((double)(1L << 31) / ((hash >> 33) + 1))))
        {
            bucket = next;
            hash = unchecked((hash * 2862933555777941757) + 1);
        }

        return (int)bucket;
    }
}
