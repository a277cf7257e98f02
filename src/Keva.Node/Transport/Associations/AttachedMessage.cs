using System.Buffers.Binary;
using Keva.Node.Transport.Codec;
using Keva.Raft;

namespace Keva.Node.Transport.Associations;

/// <summary>
/// A message whose long tail has gone ahead on the same lane, in a frame of its own: the attachment. Akka.Remote copies a message into a
/// new array for each of its envelopes, on both nodes. An attachment goes from the sender's array to the socket, and from the socket into
/// the array that the receiver keeps. Little endian:
/// <code>lane : uint64 | number of the attachment : int64 | type : byte | sender, group and message, without the tail</code>
/// </summary>
internal sealed class AttachedMessage(ReadOnlyMemory<byte> bytes)
{
    private const int TypeAt = sizeof(ulong) + sizeof(long);

    public static byte[] Write(NodeId from, GroupId group, EncodedMessage message, AttachmentId tail)
    {
        Span<byte> id = stackalloc byte[TypeAt];
        BinaryPrimitives.WriteUInt64LittleEndian(id, tail.Lane);
        BinaryPrimitives.WriteInt64LittleEndian(id[sizeof(ulong)..], tail.Number);
        return [.. id, message.Type.Number, .. PeerMessageSerializer.Write(from, group, message with { Tail = default })];
    }

    /// <summary>Returns null if the attachment has never arrived, or has expired. The message is then lost.</summary>
    public IncomingPeerMessage? Read(Attachments attachments)
    {
        var span = bytes.Span;
        if (span.Length <= TypeAt)
        {
            return new IncomingPeerMessage(NodeId.None, GroupId.Zero, Message: null, "malformed message with an attachment: it is cut off");
        }

        var lane = BinaryPrimitives.ReadUInt64LittleEndian(span);
        var number = BinaryPrimitives.ReadInt64LittleEndian(span[sizeof(ulong)..]);
        return attachments.TryTake(new AttachmentId(lane, number), out var tail)
            ? PeerMessageSerializer.Read(span[TypeAt], bytes[(TypeAt + 1)..], tail)
            : null;
    }
}
