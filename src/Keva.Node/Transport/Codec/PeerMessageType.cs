using System.Buffers;
using Google.Protobuf;
using Keva.Raft.Messages;

namespace Keva.Node.Transport.Codec;

/// <summary>A row of <see cref="PeerMessageCodec.Types"/>: how one kind of message goes over the wire.</summary>
internal abstract class PeerMessageType(byte number, Type record)
{
    /// <summary>
    /// Checks the fields of a parsed message, and builds the C# record for the message. May return null after recording a problem in
    /// <paramref name="checks"/>.
    /// </summary>
    public delegate TMessage? FromWire<TWire, TMessage>(TWire wire, ref FieldChecks checks);

    /// <summary>Checks and builds a message that has the field <c>tail</c>.</summary>
    public delegate TMessage? FromWireWithTail<TWire, TMessage>(TWire wire, ReadOnlyMemory<byte> tail, ref FieldChecks checks);

    public byte Number => number;

    /// <summary>The message's record in <c>Keva.Raft.Messages</c>.</summary>
    public Type Record => record;

    /// <summary>Defines a message without a tail.</summary>
    public static PeerMessageType Create<TMessage, TWire>(
        byte number, MessageParser<TWire> parser, Func<TMessage, TWire> encode, FromWire<TWire, TMessage> decode)
        where TMessage : RaftMessage
        where TWire : IMessage<TWire> => new Plain<TMessage, TWire>(number, DiscardUnknown(parser), encode, decode);

    /// <summary>
    /// Defines a message that carries most of its data in the field <c>tail</c>, which is not copied (see <see cref="TailField"/>).
    /// </summary>
    public static PeerMessageType Create<TMessage, TWire>(
        byte number,
        MessageParser<TWire> parser,
        Func<TMessage, (TWire Head, ReadOnlyMemory<byte> Tail)> encode,
        FromWireWithTail<TWire, TMessage> decode)
        where TMessage : RaftMessage
        where TWire : IMessage<TWire> => new WithTail<TMessage, TWire>(number, DiscardUnknown(parser), encode, decode);

    public abstract EncodedMessage Encode(RaftMessage message);

    /// <summary>Reads a message. The result is valid only if the call records no problem in <paramref name="checks"/>.</summary>
    public abstract RaftMessage? Decode(ReadOnlyMemory<byte> body, ReadOnlyMemory<byte> attachment, ref FieldChecks checks);

    // ParseExactly finds unknown fields by encoding the parsed message again and comparing the bytes. That works only if the parser drops
    // unknown fields.
    private static MessageParser<T> DiscardUnknown<T>(MessageParser<T> parser)
        where T : IMessage<T> => parser.WithDiscardUnknownFields(discardUnknownFields: true);

    /// <summary>
    /// Parses a message strictly. Rejects unknown fields, duplicate fields, and values that this version would have encoded differently.
    /// Ignoring something that a peer says about its log or its vote could be unsafe.
    /// </summary>
    private static T ParseExactly<T>(MessageParser<T> parser, ReadOnlySpan<byte> bytes, ref FieldChecks checks)
        where T : IMessage<T>
    {
        // A list of numbers is one packed field. Only a list of members has a field for each item, and each becomes an object.
        const int MaxFields = MembershipCodec.MaxMembers + 16;
        var fields = TailField.CountFields(bytes);
        checks.Require(fields is not null, "a part of it is longer than all of it");
        checks.Require(fields is not > MaxFields, "it has too many fields");
        var wire = parser.ParseFrom(fields <= MaxFields ? bytes : []);
        checks.Require(EncodesTo(wire, bytes), "it has unknown, doubled or oddly written fields");
        return wire;
    }

    // Compare the bytes, because equal lengths prove nothing. For example, a repeated field with one element is shorter if it is not
    // packed. A sender could use the bytes saved this way for an unknown field, and the total length would still match.
    private static bool EncodesTo(IMessage wire, ReadOnlySpan<byte> bytes)
    {
        const int OnStack = 256;
        if (wire.CalculateSize() != bytes.Length)
        {
            return false;
        }

        if (bytes.Length <= OnStack)
        {
            Span<byte> small = stackalloc byte[OnStack];
            wire.WriteTo(small[..bytes.Length]);
            return small[..bytes.Length].SequenceEqual(bytes);
        }

        var large = ArrayPool<byte>.Shared.Rent(bytes.Length);
        wire.WriteTo(large.AsSpan(0, bytes.Length));
        var isSame = large.AsSpan(0, bytes.Length).SequenceEqual(bytes);
        ArrayPool<byte>.Shared.Return(large);
        return isSame;
    }

    private sealed class Plain<TMessage, TWire>(
        byte number, MessageParser<TWire> parser, Func<TMessage, TWire> encode, FromWire<TWire, TMessage> decode)
        : PeerMessageType(number, typeof(TMessage))
        where TMessage : RaftMessage
        where TWire : IMessage<TWire>
    {
        public override EncodedMessage Encode(RaftMessage message) => new(this, encode((TMessage)message), Tail: default);

        public override RaftMessage? Decode(ReadOnlyMemory<byte> body, ReadOnlyMemory<byte> attachment, ref FieldChecks checks)
        {
            checks.Require(attachment.IsEmpty, "it can have no attachment");
            return decode(ParseExactly(parser, body.Span, ref checks), ref checks);
        }
    }

    private sealed class WithTail<TMessage, TWire>(
        byte number,
        MessageParser<TWire> parser,
        Func<TMessage, (TWire Head, ReadOnlyMemory<byte> Tail)> encode,
        FromWireWithTail<TWire, TMessage> decode)
        : PeerMessageType(number, typeof(TMessage))
        where TMessage : RaftMessage
        where TWire : IMessage<TWire>
    {
        public override EncodedMessage Encode(RaftMessage message)
        {
            var (head, tail) = encode((TMessage)message);
            return new EncodedMessage(this, head, tail);
        }

        public override RaftMessage? Decode(ReadOnlyMemory<byte> body, ReadOnlyMemory<byte> attachment, ref FieldChecks checks)
        {
            checks.Require(TailField.TrySplit(body, out var head, out var tail), "its parts do not add up");
            checks.Require(tail.IsEmpty || attachment.IsEmpty, "it has both a tail and an attachment");
            tail = attachment.IsEmpty ? tail : attachment;
            return checks.Problem is null ? decode(ParseExactly(parser, head.Span, ref checks), tail, ref checks) : null;
        }
    }
}
