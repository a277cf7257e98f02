using System.Buffers.Binary;
using System.Globalization;
using Akka.Actor;
using Akka.Serialization;
using Keva.Node.Transport.Codec;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Transport.Associations;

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

    /// <summary>In a bundle, each message begins with its group, its type and its length.</summary>
    public const int PartPrefixBytes = sizeof(uint) + sizeof(byte) + sizeof(ushort);

    private const string First = "0";
    private const string Bundle = "43";
    private const string Attached = "60";

    private static readonly string[] Manifests =
        [.. Enumerable.Range(0, byte.MaxValue + 1).Select(type => type.ToString(CultureInfo.InvariantCulture))];

    /// <summary>This number is part of the protocol and must never change. Akka reserves the numbers up to 40.</summary>
    public override int Identifier => 3700;

    public override string Manifest(object o)
    {
        if (o is not OutgoingBundle bundle)
        {
            return First;
        }

        if (bundle.AttachTo is not null)
        {
            return Attached;
        }

        return bundle.Close() is [var only] ? Manifests[only.Message.Type.Number] : Bundle;
    }

    public static byte[] Write(NodeId from, GroupId group, EncodedMessage message)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(checked(PrefixBytes + (int)message.Length));
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, from.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(sizeof(ulong)), group.Value);
        message.WriteTo(bytes.AsSpan(PrefixBytes));
        return bytes;
    }

    /// <summary>Decodes a message. Its payloads are slices of <paramref name="bytes"/>, not copies.</summary>
    public static IncomingPeerMessage Read(byte type, ReadOnlyMemory<byte> bytes, ReadOnlyMemory<byte> attachment = default)
    {
        if (bytes.Length < PrefixBytes)
        {
            var cutOff = $"malformed {PeerMessageCodec.NameOf(type)}: it is cut off";
            return new IncomingPeerMessage(NodeId.None, GroupId.Zero, Message: null, cutOff);
        }

        var from = new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span));
        var group = new GroupId(BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[sizeof(ulong)..]));
        PeerMessageCodec.TryDecode(type, bytes[PrefixBytes..], out var message, out var problem, attachment);
        return new IncomingPeerMessage(from, group, message, problem);
    }

    /// <summary>Decodes the messages of a bundle, up to and including the first one that is malformed.</summary>
    public static List<IncomingPeerMessage> ReadBundle(ReadOnlySpan<byte> bytes)
    {
        var from = new NodeId(BinaryPrimitives.TryReadUInt64LittleEndian(bytes, out var id) ? id : 0);
        var messages = new List<IncomingPeerMessage>();
        bytes = bytes[Math.Min(sizeof(ulong), bytes.Length)..];
        do
        {
            var length = bytes.Length < PartPrefixBytes ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(bytes[(sizeof(uint) + 1)..]);
            if (bytes.Length < PartPrefixBytes + length)
            {
                messages.Add(new IncomingPeerMessage(from, GroupId.Zero, Message: null, "malformed bundle: it is cut off"));
                break;
            }

            // Copy the message. Otherwise one short entry in a log would keep the whole bundle in memory.
            var body = bytes.Slice(PartPrefixBytes, length).ToArray();
            PeerMessageCodec.TryDecode(bytes[sizeof(uint)], body, out var message, out var problem);
            messages.Add(new IncomingPeerMessage(from, new GroupId(BinaryPrimitives.ReadUInt32LittleEndian(bytes)), message, problem));
            bytes = bytes[(PartPrefixBytes + length)..];
        }
        while (!bytes.IsEmpty && messages[^1].Message is not null);

        return messages;
    }

    public static byte[] WriteBundle(OutgoingBundle bundle)
    {
        var parts = bundle.Close();
        var bytes = new byte[sizeof(ulong) + parts.Sum(static part => PartPrefixBytes + part.Length)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, bundle.From.Value);
        var rest = bytes.AsSpan(sizeof(ulong));
        foreach (var (group, message, length) in parts)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(rest, group.Value);
            rest[sizeof(uint)] = message.Type.Number;
            BinaryPrimitives.WriteUInt16LittleEndian(rest[(sizeof(uint) + 1)..], checked((ushort)length));
            message.WriteTo(rest.Slice(PartPrefixBytes, length));
            rest = rest[(PartPrefixBytes + length)..];
        }

        return bytes;
    }

    public override byte[] ToBinary(object obj)
    {
        if (obj is not OutgoingBundle bundle)
        {
            return [];
        }

        var bytes = bundle.Close() switch
        {
            [var only] when bundle.AttachTo is { } lane =>
                AttachedMessage.Write(bundle.From, only.Group, only.Message, lane.Attach(only.Message.Tail)),
            [var only] => Write(bundle.From, only.Group, only.Message),
            _ => WriteBundle(bundle),
        };
        bundle.OnWritten();
        return bytes;
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (manifest == First)
        {
            return FirstPeerMessage.Instance;
        }

        if (manifest == Bundle)
        {
            return ReadBundle(bytes);
        }

        if (manifest == Attached)
        {
            return new AttachedMessage(bytes);
        }

        // If the manifest is not a number, use the type 0, which no message has.
        return Read(byte.TryParse(manifest, NumberStyles.None, CultureInfo.InvariantCulture, out var type) ? type : default, bytes);
    }
}
