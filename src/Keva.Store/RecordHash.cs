using System.Buffers.Binary;
using System.IO.Hashing;
using System.Security.Cryptography;

namespace Keva.Store;

/// <summary>
/// The hash that a record adds to the <see cref="StateHash"/>. It is XXH128 if the record's stored version has the <see cref="FastMark"/>,
/// and otherwise the first half of SHA-256. All releases must hash exactly these bytes, little endian:
/// <code>
/// key length : int32 | create revision : int64 | mod revision : int64 | stored version : int64 | key | stored value
/// </code>
/// </summary>
internal static class RecordHash
{
    /// <summary>A record is short if its key and its value together have fewer bytes than this.</summary>
    public const int ShortContent = 256;

    /// <summary>This bit lies beside the marks of the <see cref="Lifetime"/>. It stays with the record, also in another group.</summary>
    public const long FastMark = 0x10L << Lifetime.MarksShift;

    private const int HeaderSize = sizeof(int) + (3 * sizeof(long));

    // Creating a hasher takes longer than hashing a record, so each thread creates only one of each kind.
    [ThreadStatic]
    private static IncrementalHash? sha;

    [ThreadStatic]
    private static XxHash128? xxh;

    public static UInt128 Of(RecordView record)
    {
        Span<byte> start = stackalloc byte[HeaderSize + ShortContent];
        BinaryPrimitives.WriteInt32LittleEndian(start, record.Key.Length);
        BinaryPrimitives.WriteInt64LittleEndian(start[4..], record.CreateRevision);
        BinaryPrimitives.WriteInt64LittleEndian(start[12..], record.ModRevision);
        BinaryPrimitives.WriteInt64LittleEndian(start[20..], record.Version);

        // A call of a hasher costs more than copying a short record. So such a record is hashed in one piece.
        var length = HeaderSize;
        if (record.Key.Length + record.ValueLength <= ShortContent)
        {
            Append(start, ref length, record.Key);
            Append(start, ref length, record.ValuePrefix);
            Append(start, ref length, record.Value);
        }

        var rest = length > HeaderSize ? default : record;
        return (record.Version & FastMark) != 0 ? FastHash(start[..length], rest) : Sha256(start[..length], rest);
    }

    private static UInt128 FastHash(ReadOnlySpan<byte> start, RecordView rest)
    {
        if (rest.Key.IsEmpty)
        {
            return XxHash128.HashToUInt128(start);
        }

        var hasher = xxh ??= new XxHash128();
        hasher.Reset();
        hasher.Append(start);
        hasher.Append(rest.Key);
        hasher.Append(rest.ValuePrefix);
        hasher.Append(rest.Value);
        return hasher.GetCurrentHashAsUInt128();
    }

    private static UInt128 Sha256(ReadOnlySpan<byte> start, RecordView rest)
    {
        var hasher = sha ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hasher.AppendData(start);
        if (!rest.Key.IsEmpty)
        {
            hasher.AppendData(rest.Key);
            hasher.AppendData(rest.ValuePrefix);
            hasher.AppendData(rest.Value);
        }

        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        hasher.GetHashAndReset(digest);
        return BinaryPrimitives.ReadUInt128LittleEndian(digest);
    }

    private static void Append(Span<byte> buffer, ref int length, ReadOnlySpan<byte> part)
    {
        part.CopyTo(buffer[length..]);
        length += part.Length;
    }
}
