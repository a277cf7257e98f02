using System.Buffers.Binary;
using System.IO.Hashing;

namespace Keva.Serf.Wire;

/// <summary>
/// Adds and removes the layers of a datagram. From outside to inside these are encryption, checksum, compression and compound message. A
/// checksum is accepted only at that position, never inside a compressed or compound message.
/// </summary>
internal static class DatagramCodec
{
    private const int ChecksumHeader = 5;

    /// <summary>Returns the bytes to send. They are compressed only if that makes them shorter.</summary>
    public static byte[] Seal(byte[] message, bool compress, bool checksum, Keyring keyring, NonceSource nonces)
    {
        var packet = message;
        if (compress)
        {
            var compressed = MemberlistEncoder.EncodeCompressed(LzwEncoder.Encode(packet));
            packet = compressed.Length < packet.Length ? compressed : packet;
        }

        if (checksum)
        {
            packet = WithChecksum(packet);
        }

        return keyring.IsEmpty ? packet : EncryptedBlock.Seal(keyring.Primary, packet, associatedData: default, nonces);
    }

    /// <summary>
    /// Returns the messages of a datagram. Each begins with its type. If there are keys, plain text is refused. If one
    /// message cannot be unpacked, the others are still returned, and <paramref name="malformed"/> counts it.
    /// </summary>
    /// <exception cref="MalformedMessageException">The encryption or the checksum is wrong, or the datagram is too long.</exception>
    public static List<byte[]> Open(ReadOnlySpan<byte> datagram, Keyring keyring, out int malformed)
    {
        if (datagram.Length > WireLimits.DatagramBytes)
        {
            throw new MalformedMessageException("the datagram is too long");
        }

        var packet = keyring.IsEmpty ? datagram : EncryptedBlock.Open(keyring, datagram, associatedData: default);
        if (packet.Length >= ChecksumHeader && packet[0] == (byte)MessageType.HasCrc)
        {
            packet = WithoutChecksum(packet);
        }

        var unpacking = new Unpacking();
        unpacking.Add(packet, depth: 0);
        malformed = unpacking.Malformed;
        return unpacking.Messages;
    }

    /// <summary>Does the same as <see cref="Open"/>, for a node that has keys but also accepts plain text.</summary>
    public static List<byte[]> OpenEither(ReadOnlySpan<byte> datagram, Keyring keyring, out int malformed)
    {
        try
        {
            return Open(datagram, keyring, out malformed);
        }
        catch (MalformedMessageException)
        {
            return Open(datagram, Keyring.Empty, out malformed);
        }
    }

    private static byte[] WithChecksum(byte[] packet)
    {
        var wrapped = new byte[ChecksumHeader + packet.Length];
        wrapped[0] = (byte)MessageType.HasCrc;
        BinaryPrimitives.WriteUInt32BigEndian(wrapped.AsSpan(1), Crc32.HashToUInt32(packet));
        packet.CopyTo(wrapped.AsSpan(ChecksumHeader));
        return wrapped;
    }

    private static ReadOnlySpan<byte> WithoutChecksum(ReadOnlySpan<byte> packet)
    {
        var inner = packet[ChecksumHeader..];
        return BinaryPrimitives.ReadUInt32BigEndian(packet[1..]) == Crc32.HashToUInt32(inner)
            ? inner
            : throw new MalformedMessageException("the checksum does not match the message");
    }

    private sealed class Unpacking
    {
        private int decompressed;
        private int compressedMessages;

        public List<byte[]> Messages { get; } = [];

        public int Malformed { get; private set; }

        public void Add(ReadOnlySpan<byte> message, int depth)
        {
            if (Malformed >= WireLimits.CostlyMessages)
            {
                return;
            }

            try
            {
                AddUnwrapped(message, depth);
            }
            catch (MalformedMessageException)
            {
                Malformed++;
            }
        }

        private void AddUnwrapped(ReadOnlySpan<byte> message, int depth)
        {
            if (message.IsEmpty || depth > WireLimits.WrapperDepth)
            {
                throw new MalformedMessageException("the message is empty or wrapped too often");
            }

            switch ((MessageType)message[0])
            {
                case MessageType.Compress:
                    if (++compressedMessages > WireLimits.CostlyMessages)
                    {
                        throw new MalformedMessageException("the datagram contains too many compressed messages");
                    }

                    var plain = Decompress(message[1..].ToArray(), WireLimits.UnpackedDatagramBytes - decompressed);
                    decompressed += plain.Length;
                    Add(plain, depth + 1);
                    break;
                case MessageType.Compound:
                    foreach (var part in CompoundMessage.Parts(message))
                    {
                        Add(message[part], depth + 1);
                    }

                    break;
                default:
                    Messages.Add(message.ToArray());
                    break;
            }
        }
    }

    /// <summary>Decompresses the body of a compressed message. The body is everything after the type byte.</summary>
    public static byte[] Decompress(ReadOnlyMemory<byte> body, int maxBytes)
    {
        var reader = new WireReader(body);
        var (algorithm, buffer) = MemberlistDecoder.ReadCompressed(ref reader);
        return algorithm == 0
            ? LzwDecoder.Decode(buffer, maxBytes)
            : throw new MalformedMessageException($"compression algorithm {algorithm} is unknown");
    }
}
