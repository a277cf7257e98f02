using Keva.Node.Transport;

namespace Keva.Simulator.Network;

/// <summary>The limits of a connection, from the settings that real connections use.</summary>
internal sealed record TransportLimits(TimeSpan ConnectTimeout, TimeSpan DeadPeerTimeout, long SendBufferBytes, int MaxFrameBytes)
{
    public static TransportLimits Of(TransportSettings settings) =>
        new(settings.ConnectTimeout, settings.DeadPeerTimeout, settings.SendBufferBytes, settings.MaxFrameBytes);
}
