using System.Buffers.Binary;
using Akka.Actor;
using Akka.Serialization;
using Keva.Journal.Events;
using Keva.Journal.Storage;

namespace Keva.Node.Journaling.Sql;

/// <summary>
/// Serializes an event of the log as a message of Akka.NET, for journals that store serialized messages. Little endian:
/// <code>format : uint8 | kind : uint8 | sequence, first index, last index, term : int64 | payload | CRC-32C of all before : uint32</code>
/// </summary>
internal sealed class LogEventSerializer(ExtendedActorSystem system) : Serializer(system)
{
    // The database stores this number with each event, so it must never change. Akka.NET reserves 0 to 40.
    private const int SerializerId = 7431;
    private const byte Format = 1;
    private const int HeaderSize = 34;
    private const int ChecksumSize = sizeof(uint);

    public override int Identifier => SerializerId;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj)
    {
        var next = (LogEvent)obj;
        var bytes = new byte[HeaderSize + next.Payload.Length + ChecksumSize];
        bytes[0] = Format;
        bytes[1] = (byte)next.Kind;
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(2), next.Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(10), next.FirstIndex);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(18), next.LastIndex);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(26), next.Term);
        next.Payload.CopyTo(bytes.AsMemory(HeaderSize));
        BinaryPrimitives.WriteUInt32LittleEndian(
            bytes.AsSpan(bytes.Length - ChecksumSize), Crc32C.Append(0, bytes.AsSpan(0, bytes.Length - ChecksumSize)));
        return bytes;
    }

    /// <summary>
    /// Returns the event, or an <see cref="UnreadableEvent"/>. The caller reports an unreadable event, because only the caller knows to
    /// which log the event belongs.
    /// </summary>
    public override object FromBinary(byte[] bytes, Type type)
    {
        if (bytes.Length < HeaderSize + ChecksumSize
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(bytes.Length - ChecksumSize)) != Crc32C.Append(
                0, bytes.AsSpan(0, bytes.Length - ChecksumSize)))
        {
            return new UnreadableEvent("its checksum does not match its content");
        }

        return bytes[0] != Format
            ? new UnreadableEvent($"it has format {bytes[0]}, and this program knows format {Format}")
            : new LogEvent(
                BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(2)),
                (LogEventKind)bytes[1],
                BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(10)),
                BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(18)),
                BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(26)),
                bytes.AsMemory(HeaderSize, bytes.Length - HeaderSize - ChecksumSize));
    }
}

/// <summary>Takes the place of an event that cannot be read.</summary>
/// <param name="Problem">The reason, as a clause without a full stop.</param>
internal sealed record UnreadableEvent(string Problem);
