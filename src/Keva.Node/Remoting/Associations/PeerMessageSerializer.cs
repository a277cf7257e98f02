using System.Buffers.Binary;
using System.Globalization;
using Akka.Actor;
using Akka.Serialization;
using Keva.Node.Remoting.Codec;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Remoting.Associations;

/// <summary>A Raft message for another node, to be sent through Akka.Remote.</summary>
/// <param name="From">This node.</param>
/// <param name="Group">The Raft group to which the message belongs.</param>
/// <param name="Message">The message.</param>
/// <param name="Written">Called when Akka has serialized the message.</param>
internal sealed record OutgoingPeerMessage(NodeId From, GroupId Group, EncodedMessage Message, Action<long> Written);

/// <summary>What the receiving node gets: either the decoded message, or the reason why the message cannot be read.</summary>
internal sealed record IncomingPeerMessage(NodeId From, GroupId Group, RaftMessage? Message, string Problem);

/// <summary>An empty message. It makes Akka.Remote open an association before the first real message.</summary>
internal sealed class FirstPeerMessage
{
    public static readonly FirstPeerMessage Instance = new();
}

/// <summary>
/// Writes and reads messages between nodes, in the format of docs/development/PROTOCOL.md: the sender's id, the group, and the message.
/// Akka's manifest contains the number of the message's type. If a message cannot be read, the receiving node gets the reason in place of
/// the message, and the connection stays open.
/// </summary>
internal sealed class PeerMessageSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>The size of the fields in front of the message.</summary>
    public const int PrefixBytes = sizeof(ulong) + sizeof(uint);

    private const string First = "0";

    private static readonly string[] Manifests =
        [.. Enumerable.Range(0, byte.MaxValue + 1).Select(type => type.ToString(CultureInfo.InvariantCulture))];

    /// <summary>This number is part of the protocol and must never change. Akka reserves the numbers up to 40.</summary>
    public override int Identifier => 3700;

    public override string Manifest(object o) => o is OutgoingPeerMessage message ? Manifests[message.Message.Type.Number] : First;

    public static byte[] Write(NodeId from, GroupId group, EncodedMessage message)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(checked(PrefixBytes + (int)message.Length));
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, from.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(sizeof(ulong)), group.Value);
        message.WriteTo(bytes.AsSpan(PrefixBytes));
        return bytes;
    }

    /// <summary>Decodes a message. Its payloads are slices of <paramref name="bytes"/>, not copies.</summary>
    public static IncomingPeerMessage Read(byte type, ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < PrefixBytes)
        {
            var cutOff = $"malformed {PeerMessageCodec.NameOf(type)}: it is cut off";
            return new IncomingPeerMessage(NodeId.None, GroupId.Zero, Message: null, cutOff);
        }

        var from = new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span));
        var group = new GroupId(BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[sizeof(ulong)..]));
        PeerMessageCodec.TryDecode(type, bytes[PrefixBytes..], out var message, out var problem);
        return new IncomingPeerMessage(from, group, message, problem);
    }

    public override byte[] ToBinary(object obj)
    {
        if (obj is not OutgoingPeerMessage message)
        {
            return [];
        }

        var bytes = Write(message.From, message.Group, message.Message);
        message.Written(bytes.Length - PrefixBytes);
        return bytes;
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (manifest == First)
        {
            return FirstPeerMessage.Instance;
        }

        // If the manifest is not a number, use the type 0, which no message has.
        return Read(byte.TryParse(manifest, NumberStyles.None, CultureInfo.InvariantCulture, out var type) ? type : default, bytes);
    }
}
