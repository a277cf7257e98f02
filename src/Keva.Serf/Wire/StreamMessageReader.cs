using System.Buffers.Binary;

namespace Keva.Serf.Wire;

/// <summary>
/// Collects the bytes that arrive on a stream until the message is complete. Each side sends one message on a stream.
/// An unencrypted message has no length in front, and the sender does not close its side of the stream. So the reader
/// must find the end of the message itself.
/// </summary>
/// <param name="keyring">The keys for decryption. If there are none, encrypted messages are refused.</param>
/// <param name="acceptsPlain">Whether plain text is accepted although there are keys.</param>
internal sealed class StreamMessageReader(Keyring keyring, bool acceptsPlain = false)
{
    private const string RefusedPlain = "Encryption is configured but remote state is not encrypted";
    private const string RefusedEncrypted = "Remote state is encrypted and encryption is not configured";

    /// <summary>
    /// The maximum number of MessagePack objects in the map that wraps compressed data. This is enough for the map itself, its field names
    /// and values, and some fields that later versions may add.
    /// </summary>
    private const int ObjectsAroundCompressed = 16;

    private readonly StreamMessageParser parser = new();
    private byte[] buffer = [];

    public int BufferedBytes { get; private set; }

    /// <summary>
    /// The error message to send to the other side. Set only if reading failed because one side uses encryption and the other does not.
    /// </summary>
    public string? Refusal { get; private set; }

    /// <summary>Returns the message, or null if it is not complete yet.</summary>
    /// <exception cref="MalformedMessageException">The bytes violate the protocol.</exception>
    public MemberlistMessage? Append(ReadOnlySpan<byte> arrived)
    {
        if (arrived.Length > WireLimits.StreamBytes + StreamEncoder.EncryptionHeader - BufferedBytes)
        {
            throw new MalformedMessageException("the message on the stream is too long");
        }

        if (BufferedBytes + arrived.Length > buffer.Length)
        {
            Array.Resize(ref buffer, Math.Max(2 * buffer.Length, BufferedBytes + arrived.Length));
        }

        arrived.CopyTo(buffer.AsSpan(BufferedBytes));
        BufferedBytes += arrived.Length;
        return BufferedBytes == 0 ? null : TryReadMessage(buffer.AsMemory(0, BufferedBytes));
    }

    private MemberlistMessage? TryReadMessage(ReadOnlyMemory<byte> available)
    {
        var isEncrypted = available.Span[0] == (byte)MessageType.Encrypt;
        if (isEncrypted ? keyring.IsEmpty : !keyring.IsEmpty && !acceptsPlain)
        {
            Refusal = isEncrypted ? RefusedEncrypted : RefusedPlain;
            throw new MalformedMessageException(Refusal);
        }

        if (isEncrypted)
        {
            return Decrypt(available.Span) is { } plain ? ReadComplete(plain) : null;
        }

        return available.Span[0] == (byte)MessageType.Compress ? TryReadCompressed(available) : parser.Advance(available);
    }

    private byte[]? Decrypt(ReadOnlySpan<byte> available)
    {
        if (available.Length < StreamEncoder.EncryptionHeader)
        {
            return null;
        }

        var length = BinaryPrimitives.ReadUInt32BigEndian(available[1..]);
        if (length > WireLimits.StreamBytes)
        {
            throw new MalformedMessageException($"an encrypted message of {length} bytes is too long");
        }

        var end = StreamEncoder.EncryptionHeader + (int)length;
        return available.Length < end
            ? null
            : EncryptedBlock.Open(keyring, available[StreamEncoder.EncryptionHeader..end], available[..StreamEncoder.EncryptionHeader]);
    }

    private MemberlistMessage? TryReadCompressed(ReadOnlyMemory<byte> available)
    {
        if (!MessagePackExtent.TryMeasure(available[1..], out _, ObjectsAroundCompressed))
        {
            return null;
        }

        return ReadPlain(DatagramCodec.Decompress(available[1..], WireLimits.StreamBytes));
    }

    private MemberlistMessage ReadComplete(byte[] message) =>
        message is [(byte)MessageType.Compress, ..]
            ? ReadPlain(DatagramCodec.Decompress(message.AsMemory(1), WireLimits.StreamBytes))
            : ReadPlain(message);

    private MemberlistMessage ReadPlain(byte[] message) =>
        parser.Advance(message) ?? throw new MalformedMessageException("the message ends before it is complete");
}
