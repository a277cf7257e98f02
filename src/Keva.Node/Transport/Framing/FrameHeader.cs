using System.Buffers.Binary;
using Keva.Journal.Storage;

namespace Keva.Node.Transport.Framing;

/// <summary>
/// The header in front of each frame's body. Little endian:
/// <code>
/// body length : uint32 | version : byte | type : byte | 6 bytes, zero
/// | header checksum : uint32, of the 12 bytes before it | frame checksum : uint32, of the 16 bytes before it and the body
/// </code>
/// The header has a checksum of its own, so that the receiver detects a damaged length before using it. Otherwise the receiver would wait
/// for bytes that never come, and treat the next frames as part of this one. Handshakes and refusals have version 0, because they are read
/// before both sides agree on a version. All other frames have the agreed version.
/// </summary>
internal readonly record struct FrameHeader(byte Version, FrameType Type, int BodyLength)
{
    public const int Size = 20;

    /// <summary>The version of frames that are exchanged before a version is agreed upon.</summary>
    public const byte HandshakeVersion = 0;

    private const int ReservedOffset = 6;
    private const int HeaderChecksumOffset = 12;
    private const int FrameChecksumOffset = 16;

    /// <summary>Writes the header of a frame with this body.</summary>
    public void Write(Span<byte> header, ReadOnlySpan<byte> body)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(header, (uint)BodyLength);
        header[4] = Version;
        header[5] = (byte)Type;
        header[ReservedOffset..HeaderChecksumOffset].Clear();
        BinaryPrimitives.WriteUInt32LittleEndian(header[HeaderChecksumOffset..], Crc32C.Append(0, header[..HeaderChecksumOffset]));
        BinaryPrimitives.WriteUInt32LittleEndian(
            header[FrameChecksumOffset..], Crc32C.Append(Crc32C.Append(0, header[..FrameChecksumOffset]), body));
    }

    /// <summary>
    /// Reads the header at the start of <paramref name="bytes"/>. Returns false with the reason if the header is damaged, has the wrong
    /// version, has nonzero reserved bytes, or announces a body of more than <paramref name="maxBodyBytes"/>.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, byte version, int maxBodyBytes, out FrameHeader header, out string problem)
    {
        header = default;
        var bodyLength = BinaryPrimitives.ReadUInt32LittleEndian(bytes);
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes[HeaderChecksumOffset..]) != Crc32C.Append(0, bytes[..HeaderChecksumOffset]))
        {
            problem = "a frame's header has a wrong checksum";
        }
        else if (bytes[4] != version)
        {
            problem = $"a frame has version {bytes[4]} where {version} was expected";
        }
        else if (bytes[ReservedOffset..HeaderChecksumOffset].ContainsAnyExcept((byte)0))
        {
            problem = "a frame's header contains something that this version does not know";
        }
        else if (bodyLength > (uint)maxBodyBytes)
        {
            problem = $"a frame of {bodyLength} bytes is larger than the limit of {maxBodyBytes}";
        }
        else
        {
            problem = "";
            header = new FrameHeader(bytes[4], (FrameType)bytes[5], (int)bodyLength);
            return true;
        }

        return false;
    }

    /// <summary>Whether the frame checksum in <paramref name="header"/>, which has been read before, matches this body.</summary>
    public static bool IsIntact(ReadOnlySpan<byte> header, ReadOnlySpan<byte> body) =>
        BinaryPrimitives.ReadUInt32LittleEndian(header[FrameChecksumOffset..])
            == Crc32C.Append(Crc32C.Append(0, header[..FrameChecksumOffset]), body);
}
