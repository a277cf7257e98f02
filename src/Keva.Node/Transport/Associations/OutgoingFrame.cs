using Keva.Node.Transport.Framing;

namespace Keva.Node.Transport.Associations;

/// <summary>A payload of Akka or an attachment. A lane queues, counts and repeats both alike. The body must never change.</summary>
internal readonly record struct OutgoingFrame(ReadOnlyMemory<byte> Body, FrameType Type = FrameType.Payload);
