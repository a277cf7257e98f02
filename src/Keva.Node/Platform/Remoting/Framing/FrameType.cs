namespace Keva.Node.Platform.Remoting.Framing;

/// <summary>The type of a frame's body. These numbers are part of the protocol and never change their meaning.</summary>
internal enum FrameType : byte
{
    Greeting = 1,
    Refusal = 2,

    /// <summary>A payload of Akka.Remote.</summary>
    Payload = 3,
}
