using System.Buffers.Binary;
using System.IO.Hashing;
using Keva.Journal.Storage;
using Keva.Node.Backups.Files;

namespace Keva.Node.Backups.Changes;

/// <summary>The content of a change file's first frame.</summary>
/// <param name="Revision">The last moment that the chain had reached before this file.</param>
/// <param name="Previous">The hash of the last frame of the chain's previous file; 0 in the first file.</param>
internal sealed record ChangeFileHeader(ulong Chain, long Number, long Revision, UInt128 Previous)
{
    public const int Size = 40;

    public static ChangeFileHeader? Decode(ReadOnlySpan<byte> bytes) => bytes.Length != Size ? null : new(
        BinaryPrimitives.ReadUInt64LittleEndian(bytes),
        BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]),
        BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]),
        BinaryPrimitives.ReadUInt128LittleEndian(bytes[24..]));

    public byte[] Encode()
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, Chain);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), Number);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), Revision);
        BinaryPrimitives.WriteUInt128LittleEndian(bytes.AsSpan(24), Previous);
        return bytes;
    }
}

/// <summary>
/// The format of change files, which docs/development/STORAGE.md describes. A node syncs each frame before it writes the next one, so a
/// crash can tear only the last frame.
/// </summary>
internal static class ChangeFormat
{
    public const uint First = 1;

    /// <summary>Adds the records of versions. Only a chain that has met them gets this format.</summary>
    public const uint Latest = 2;
    public const int PreambleSize = 12;

    /// <summary>A frame begins with the length of its content, and a checksum of that length.</summary>
    public const int FrameHeaderSize = 8;

    public const int HashSize = 16;

    /// <summary>What a file takes besides its frames of changes.</summary>
    public const int FileOverhead = PreambleSize + FrameOverhead + ChangeFileHeader.Size;

    public const int FrameOverhead = FrameHeaderSize + HashSize;

    /// <inheritdoc cref="BackupFormat.Magic"/>
    public static ReadOnlySpan<byte> Magic => [0x89, (byte)'K', (byte)'c', (byte)'h', (byte)'g', 0x0d, 0x0a, 0x1a];

    /// <summary>Ends a file that its node has closed. Release 1.1.0 takes these few bytes for a torn frame, and ignores them.</summary>
    public static ReadOnlySpan<byte> EndMark => "Kend"u8;

    /// <summary>Writes the beginning of a file, and returns the hash of its first frame.</summary>
    public static UInt128 Begin(Stream file, ChangeFileHeader header, uint format = First)
    {
        Span<byte> preamble = stackalloc byte[PreambleSize];
        Magic.CopyTo(preamble);
        BinaryPrimitives.WriteUInt32LittleEndian(preamble[Magic.Length..], format);
        file.Write(preamble);
        return WriteFrame(file, chain: 0, previous: 0, header.Encode());
    }

    /// <summary>Returns the frame's hash.</summary>
    public static UInt128 WriteFrame(Stream file, ulong chain, UInt128 previous, ReadOnlySpan<byte> content)
    {
        Span<byte> bytes = stackalloc byte[HashSize];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, content.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[sizeof(int)..], ChecksumOf(chain, content.Length));
        file.Write(bytes[..FrameHeaderSize]);
        file.Write(content);
        var hash = HashOf(previous, content);
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, hash);
        file.Write(bytes);
        return hash;
    }

    /// <summary>The length of the content; null unless the bytes begin with the header of one of this chain's frames.</summary>
    public static int? LengthIn(ReadOnlySpan<byte> header, ulong chain) =>
        BinaryPrimitives.ReadInt32LittleEndian(header) is > 0 and <= BackupFormat.MaxFrame and var length
        && BinaryPrimitives.ReadUInt32LittleEndian(header[sizeof(int)..]) == ChecksumOf(chain, length)
            ? length
            : null;

    public static UInt128 HashOf(UInt128 previous, ReadOnlySpan<byte> content)
    {
        Span<byte> both = stackalloc byte[2 * HashSize];
        BinaryPrimitives.WriteUInt128LittleEndian(both, previous);
        BinaryPrimitives.WriteUInt128LittleEndian(both[HashSize..], XxHash128.HashToUInt128(content));
        return XxHash128.HashToUInt128(both);
    }

    // With the chain's id in it, a value that is itself a change file never looks like a frame.
    private static uint ChecksumOf(ulong chain, int length)
    {
        var checksum = default(Crc32C);
        checksum.Add((long)chain);
        checksum.Add(length);
        return checksum.Value;
    }
}
