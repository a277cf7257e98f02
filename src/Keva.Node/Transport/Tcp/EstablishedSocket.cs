using Keva.Node.Contracts;
using Keva.Node.Transport.Framing;

namespace Keva.Node.Transport.Tcp;

/// <summary>A connection on which both sides have exchanged handshakes. The receiver of this object owns it.</summary>
/// <param name="Channel">The connection.</param>
/// <param name="Reader">Reads what follows the handshake.</param>
/// <param name="Version">The protocol version that both sides use.</param>
/// <param name="Remote">The other side's greeting.</param>
internal sealed record EstablishedSocket(PeerChannel Channel, FrameReader Reader, byte Version, PeerHello Remote) : IDisposable
{
    private readonly TaskCompletionSource disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>What the dialling side has asked for.</summary>
    public ConnectionPurpose Purpose { get; init; }

    public Task Disposed => disposed.Task;

    /// <summary>Call this only when nobody reads from the connection any more.</summary>
    public void Dispose()
    {
        Channel.Dispose();
        Reader.Dispose();
        disposed.TrySetResult();
    }
}
