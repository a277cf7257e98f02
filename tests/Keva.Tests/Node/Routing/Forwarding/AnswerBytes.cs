using Google.Protobuf;
using Keva.Node.Routing.Forwarding;

namespace Keva.Tests.Node.Routing.Forwarding;

/// <summary>An answer's whole way to bytes and back, which the responder and the forwarder take in two steps.</summary>
internal static class AnswerBytes
{
    public static byte[] Encode(object answer, DateTimeOffset now, int maxBytes = int.MaxValue) =>
        SpaceRequests.ToWire(answer, now, maxBytes).ToByteArray();

    public static object? Decode(object request, ReadOnlyMemory<byte> bytes, DateTimeOffset now) =>
        SpaceRequests.ParseAnswer(bytes) is { } wire ? SpaceRequests.KindOf(request).DecodeAnswer(request, wire, now) : null;
}
