using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Keva.Etcd.Calls;
using Keva.Etcd.Wire;

namespace Keva.Etcd.Transport;

/// <summary>Reads and writes the messages of gRPC.</summary>
internal static class BinaryMessages<T>
    where T : IMessage<T>, new()
{
    private const int MinMessageBytes = 2;

    private static readonly MessageParser<T> Parser = new MessageParser<T>(() => new T()).WithDiscardUnknownFields(true);

    public static Marshaller<T> Marshaller { get; } = Marshallers.Create(Write, context => Parse(context.PayloadAsReadOnlySequence()));

    /// <exception cref="RpcException">The bytes are not such a message.</exception>
    public static T Parse(ReadOnlySequence<byte> bytes)
    {
        try
        {
            // Two bytes can stand for an object of a hundred bytes. So count the parts of a long transaction before building them.
            if (typeof(T) == typeof(TxnRequest) && bytes.Length > MinMessageBytes * Requests.MaxMessages)
            {
                CheckParts(bytes.ToArray());
            }

            return Parser.ParseFrom(bytes);
        }
        catch (Exception exception) when (exception is InvalidProtocolBufferException or InvalidOperationException or ArgumentException)
        {
            throw new RpcException(EtcdErrors.Invalid("The request is not a protobuf message of this call."));
        }
    }

    private static void CheckParts(byte[] bytes)
    {
        var rests = new Stack<(MessageDescriptor Type, int Start, int End)>([(TxnRequest.Descriptor, 0, bytes.Length)]);
        for (var count = 1; rests.TryPop(out var rest);)
        {
            using var input = new CodedInputStream(bytes, rest.Start, rest.End - rest.Start);
            while (input.ReadTag() is not 0 and var tag)
            {
                if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.LengthDelimited
                    && rest.Type.FindFieldByNumber(WireFormat.GetTagFieldNumber(tag)) is { FieldType: FieldType.Message } field)
                {
                    EtcdErrors.ThrowIf(++count > Requests.MaxMessages, EtcdErrors.TooManyOperations);
                    var (length, start) = (input.ReadLength(), (int)input.Position);
                    rests.Push(rest with { Start = start + length });
                    rests.Push((field.MessageType, start, start + length));
                    break;
                }

                input.SkipLastField();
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
