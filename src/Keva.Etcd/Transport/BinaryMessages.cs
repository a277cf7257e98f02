using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Keva.Etcd.Calls;
using Keva.Node.Transport.Codec;

namespace Keva.Etcd.Transport;

/// <summary>Reads and writes the messages of gRPC.</summary>
internal static class BinaryMessages<T>
    where T : IMessage<T>, new()
{
    private const int MaxDepth = 64;

    private static readonly Status Malformed = EtcdErrors.Invalid("The request is not a protobuf message of this call.");
    private static readonly MessageDescriptor Descriptor = new T().Descriptor;
    private static readonly MessageParser<T> Parser = new MessageParser<T>(() => new T()).WithDiscardUnknownFields(true);

    public static Marshaller<T> Marshaller { get; } = Marshallers.Create(Write, context => Parse(context.PayloadAsReadOnlySequence()));

    /// <exception cref="RpcException">The bytes are not such a message.</exception>
    public static T Parse(ReadOnlySequence<byte> bytes)
    {
        var whole = bytes.IsSingleSegment ? bytes.First : bytes.ToArray();
        var parts = 0;
        CheckParts(whole.Span, Descriptor, depth: 0, ref parts);
        try
        {
            return Parser.ParseFrom(whole.Span);
        }
        catch (Exception exception) when (exception is InvalidProtocolBufferException or InvalidOperationException)
        {
            throw new RpcException(Malformed);
        }
    }

    /// <summary>
    /// Protobuf trusts the length of a nested message (<see cref="TailField.HasWholeFields"/>), and builds an object of a hundred bytes for
    /// two bytes of input. So check the lengths and count the parts first.
    /// </summary>
    private static void CheckParts(ReadOnlySpan<byte> message, MessageDescriptor type, int depth, ref int parts)
    {
        EtcdErrors.ThrowIf(++parts > RequestMapper.MaxMessages || depth > MaxDepth, EtcdErrors.TooManyOperations);
        for (var position = 0; position < message.Length;)
        {
            if (!TailField.TrySkipField(message, ref position, out var tag, out var start) || tag > uint.MaxValue)
            {
                throw new RpcException(Malformed);
            }

            if (type.FindFieldByNumber(WireFormat.GetTagFieldNumber((uint)tag)) is { FieldType: FieldType.Message } field)
            {
                CheckParts(message[start..position], field.MessageType, depth + 1, ref parts);
            }
        }
    }

    private static void Write(T message, SerializationContext context)
    {
        context.SetPayloadLength(message.CalculateSize());
        message.WriteTo(context.GetBufferWriter());
        context.Complete();
    }
}
