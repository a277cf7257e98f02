using Keva.Node.Transport;
using Keva.Node.Transport.Associations;
using Keva.Node.Transport.Codec;
using Keva.Node.Transport.Framing;
using Keva.Raft;
using Keva.Raft.Messages;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Network;

/// <summary>Converts messages to bytes and back with the product's own code. So two nodes never share an object.</summary>
internal static class WireFrame
{
    private static readonly byte Version = Preface.Own.HighestVersion;

    // The only part of Akka's envelope that matters here is the type of the message.
    private const int TypeBytes = 1;

    public static byte[] Encode(NodeId from, GroupId group, RaftMessage message)
    {
        var encoded = PeerMessageCodec.Encode(message);
        byte[] payload = [encoded.Type.Number, .. PeerMessageSerializer.Write(from, group, encoded)];
        var frame = new byte[FrameHeader.Size + payload.Length];
        payload.CopyTo(frame, FrameHeader.Size);
        new FrameHeader(Version, FrameType.Payload, payload.Length).Write(frame, payload);
        return frame;
    }

    /// <returns>Null if the frame is damaged. Then <paramref name="problem"/> says how.</returns>
    public static RaftMessage? Decode(byte[] frame, int maxBodyBytes, out GroupId group, out string problem)
    {
        group = GroupId.Zero;
        var body = frame.AsMemory(FrameHeader.Size);
        if (!FrameHeader.TryRead(frame, Version, maxBodyBytes, out var header, out problem))
        {
            return null;
        }

        if (header.BodyLength != body.Length || !FrameHeader.IsIntact(frame.AsSpan(0, FrameHeader.Size), body.Span))
        {
            problem = "a frame has a wrong checksum";
            return null;
        }

        // The checksums match, so these are the bytes that a node has sent.
        var incoming = PeerMessageSerializer.Read(body.Span[0], body[TypeBytes..]);
        Require(incoming.Message is not null, "nodes send no malformed messages", $"{incoming.Problem}");
        group = incoming.Group;
        return incoming.Message;
    }
}
