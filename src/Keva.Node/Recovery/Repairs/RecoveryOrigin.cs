using System.Buffers.Binary;
using Keva.Raft;

namespace Keva.Node.Recovery.Repairs;

/// <summary>The record of the last log entry that the survivor had, from which the cluster was recovered.</summary>
internal static class RecoveryOrigin
{
    private const int Size = 2 * sizeof(long);

    public static byte[] Encode(EntryId entry)
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, entry.Term.Value);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(sizeof(long)), entry.Index.Value);
        return bytes;
    }

    /// <summary>Returns null if there is no record.</summary>
    public static EntryId? Decode(ReadOnlySpan<byte> bytes) => bytes.Length == Size
        ? new EntryId(
            new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes[sizeof(long)..])),
            new Term(BinaryPrimitives.ReadInt64LittleEndian(bytes)))
        : null;
}
