namespace Keva.Node.Transport.Framing;

/// <summary>The type of a frame's body. These numbers are part of the protocol and never change their meaning.</summary>
internal enum FrameType : byte
{
    Greeting = 1,
    Refusal = 2,

    /// <summary>A payload of Akka.Remote.</summary>
    Payload = 3,

    /// <summary>How many payloads of the lane have arrived.</summary>
    Acknowledgement = 4,

    /// <summary>The first frame after a lane has moved: how many payloads come before those that follow.</summary>
    Resumption = 5,

    /// <summary>Padding that shows whether large packets arrive.</summary>
    Probe = 6,

    /// <summary>The long tail of a message that follows as a payload.</summary>
    Attachment = 7,
}
