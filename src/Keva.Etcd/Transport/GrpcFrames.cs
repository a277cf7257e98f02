using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;
using Keva.Etcd.Calls;
using Microsoft.AspNetCore.Http;

namespace Keva.Etcd.Transport;

/// <summary>
/// The two messages of a gRPC call that is no stream. The gRPC library serves only the streams, because it encodes each answer as a whole,
/// and a page of keys may be larger than the node's free memory.
/// </summary>
internal static class GrpcFrames
{
    /// <summary>A message begins with a flag for compression, and its length.</summary>
    public const int PrefixBytes = 5;

    private static readonly Status NotOneMessage = EtcdErrors.Invalid("The request is not one message of gRPC.");
    private static readonly Status UnknownCompression = EtcdErrors.Unimplemented("Keva can unpack only gzip.");

    /// <exception cref="RpcException">The body is not exactly one message within the limit.</exception>
    public static ReadOnlyMemory<byte> ReadMessage(Exchange exchange, byte[] body, int maxBytes)
    {
        var length = body.Length - PrefixBytes;
        EtcdErrors.ThrowIf(length < 0 || body[0] > 1 || BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(1)) != length, NotOneMessage);
        if (body[0] == 0)
        {
            return body.AsMemory(PrefixBytes);
        }

        EtcdErrors.ThrowIf(exchange.Http.Request.Headers.GrpcEncoding != Gzip.Name, UnknownCompression);
        using var packed = new MemoryStream(body, PrefixBytes, length);
        using var message = Gzip.Decompress(packed, maxBytes, unpacked => exchange.Call.ReserveRequest(body.Length + unpacked));
        return message.GetBuffer().AsMemory(0, (int)message.Length);
    }

    /// <summary>Writes two sequences of encoded fields as one message of a stream. The first sequence must be short.</summary>
    public static void Write(IBufferWriter<byte> writer, ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        var start = writer.GetSpan(PrefixBytes + first.Length);
        start[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(start[1..], first.Length + second.Length);
        first.CopyTo(start[PrefixBytes..]);

        // Each call of Kestrel's writer takes two locks.
        if (second.TryCopyTo(start[(PrefixBytes + first.Length)..]))
        {
            writer.Advance(PrefixBytes + first.Length + second.Length);
            return;
        }

        writer.Advance(PrefixBytes + first.Length);
        writer.Write(second);
    }

    /// <summary>Sends the answer and the call's further chunks as one message. Protobuf merges messages that follow each other.</summary>
    public static async Task SendAsync(Exchange exchange, IMessage answer)
    {
        var response = exchange.Http.Response;
        var writer = response.BodyWriter;
        var chunks = exchange.Call.RemainingChunks;
        exchange.Count(StatusCode.OK);
        response.ContentType = Exchange.GrpcType;
        await response.StartAsync(CancellationToken.None);
        var length = answer.CalculateSize() + (chunks?.Sum(chunk => chunk.CalculateSize()) ?? 0);
        var prefix = writer.GetSpan(PrefixBytes);
        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], length);
        writer.Advance(PrefixBytes);
        answer.WriteTo(writer);
        foreach (var chunk in chunks ?? [])
        {
            chunk.WriteTo(writer);
            await writer.FlushAsync(exchange.Http.RequestAborted);
        }

        // The call must hold its share of the memory until the client has read the answer.
        if (exchange.Call.HasLongAnswer)
        {
            await writer.FlushAsync(CancellationToken.None);
        }

        response.AppendTrailer("grpc-status", "0");
    }
}
