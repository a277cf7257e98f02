using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Keva.Store;

/// <summary>
/// The hash that a record adds to the <see cref="StateHash"/>: the first half of SHA-256 over the following bytes, little endian. All
/// releases must hash exactly these bytes.
/// <code>
/// key length : int32 | create revision : int64 | mod revision : int64 | stored version : int64 | key | stored value
/// </code>
/// </summary>
internal static class RecordHash
{
    /// <summary>A record is short if its key and its value together have fewer bytes than this.</summary>
    public const int ShortContent = 256;

    private const int HeaderSize = sizeof(int) + (3 * sizeof(long));

    // Creating a hasher takes longer than hashing a record, so each thread creates only one.
    [ThreadStatic]
    private static IncrementalHash? hasher;

    public static UInt128 Of(RecordView record)
    {
        Span<byte> input = stackalloc byte[HeaderSize + ShortContent];
        BinaryPrimitives.WriteInt32LittleEndian(input, record.Key.Length);
        BinaryPrimitives.WriteInt64LittleEndian(input[4..], record.CreateRevision);
        BinaryPrimitives.WriteInt64LittleEndian(input[12..], record.ModRevision);
        BinaryPrimitives.WriteInt64LittleEndian(input[20..], record.Version);

        // A call into the cryptographic library costs more than copying a short part.
        var sha = hasher ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var length = HeaderSize;
        Append(sha, input, ref length, record.Key);
        Append(sha, input, ref length, record.ValuePrefix);
        Append(sha, input, ref length, record.Value);
        sha.AppendData(input[..length]);
        sha.GetHashAndReset(input);
        return BinaryPrimitives.ReadUInt128LittleEndian(input);
    }

    private static void Append(IncrementalHash sha, Span<byte> buffer, ref int length, ReadOnlySpan<byte> part)
    {
        if (part.TryCopyTo(buffer[length..]))
        {
            length += part.Length;
            return;
        }

        sha.AppendData(buffer[..length]);
        sha.AppendData(part);
        length = 0;
    }
}
