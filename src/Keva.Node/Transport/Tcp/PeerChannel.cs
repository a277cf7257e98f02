using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Keva.Node.Security;
using Keva.Node.Transport.Framing;

namespace Keva.Node.Transport.Tcp;

/// <summary>
/// Carries the frames between two nodes, over the plain socket or over TLS. Without TLS, many buffers can be sent in one system call.
/// </summary>
/// <param name="socket">Owned by the channel from now on.</param>
/// <param name="secured">
/// An <see cref="SslStream"/> on the socket; null without TLS. Code without TLS must not mention that type: that would load the type's
/// assembly, which uses file descriptors, and a node may have few descriptors to spare.
/// </param>
internal sealed class PeerChannel(Socket socket, Stream? secured = null) : IDisposable
{
    /// <summary>Closes the socket if this node stops trusting the other side's authority. Owned by the channel.</summary>
    public CancellationTokenRegistration OnAuthorityRemoved { get; init; }

    /// <summary>Why this node refuses to exchange handshakes with the other side; null if it does not refuse.</summary>
    public string? RefusalReason { get; init; }

    /// <summary>The other side's certificate; null without TLS.</summary>
    public X509Certificate2? Certificate { get; init; }

    /// <summary>The channel to the relay, if this channel's TLS runs inside it. Owned by this channel.</summary>
    public PeerChannel? Tunnel { get; init; }

    public Socket Socket => socket;

    public bool IsSecured => secured is not null;

    /// <summary>Whether the operating system holds bytes that this node has not read. Can be called from any thread.</summary>
    public bool HasUnreadBytes
    {
        get
        {
            try
            {
                return socket.Available > 0;
            }
            catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
            {
                return false;
            }
        }
    }

    /// <summary>The data that arrives.</summary>
    public Stream Input { get; } = secured ?? new NetworkStream(socket, ownsSocket: false);

    /// <summary>
    /// Checks that the other side's certificate belongs to the node with the given name. Returns null if it does, or if there is no TLS.
    /// Otherwise returns the reason.
    /// </summary>
    public string? ValidateName(string node)
    {
        if (IsSecured)
        {
            return Certificate is null ? "it shows no certificate" : PeerTrust.ValidateName(Certificate, node);
        }

        return null;
    }

    /// <summary>Sends the whole batch. The batch must not change until this has finished.</summary>
    public ValueTask SendAsync(FrameBatch batch, CancellationToken cancellation = default) =>
        secured is null ? batch.SendAsync(socket, cancellation) : SendSecuredAsync(secured, batch, cancellation);

    /// <summary>Tells the other side that this node will send no more data.</summary>
    public async ValueTask ShutdownSendAsync()
    {
        if (secured is not null)
        {
            await EndAsync(secured);
        }

        socket.Shutdown(SocketShutdown.Send);
    }

    /// <summary>Closes the connection. Can be called from any thread: pending reads and writes then fail.</summary>
    public void Close() => socket.Dispose();

    /// <summary>Call this only when nobody reads or writes any more.</summary>
    public void Dispose()
    {
        OnAuthorityRemoved.Unregister();
        socket.Dispose();
        Input.Dispose();
        Tunnel?.Dispose();
    }

    private static Task EndAsync(Stream stream) => ((SslStream)stream).ShutdownAsync();

    private static async ValueTask SendSecuredAsync(Stream stream, FrameBatch batch, CancellationToken cancellation)
    {
        foreach (var segment in batch.Segments())
        {
            await stream.WriteAsync(segment, cancellation);
        }
    }
}
