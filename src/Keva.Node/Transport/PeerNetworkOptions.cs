using System.Net;
using Keva.Node.Base.Network;
using Keva.Node.Security.Admission;
using Keva.Node.Transport.Tcp;

namespace Keva.Node.Transport;

/// <summary>The settings of <see cref="RemotePeerNetwork"/>, and its limits for peers that have not sent their handshake yet.</summary>
/// <param name="Settings">The section <c>transport</c> of the node's settings.</param>
/// <param name="Admission">Decides with which nodes this node talks.</param>
internal sealed record PeerNetworkOptions(TransportSettings Settings, PeerAdmission Admission, PeerResolver Resolver)
{
    private const int MaxDefaultPending = 64;
    private const int MinDefaultPending = 4;
    private const int FilesPerPending = 64;

    /// <summary>The addresses on which the node listens, once it does.</summary>
    public IReadOnlyList<IPEndPoint> Listening { get; set; } = [];

    /// <summary>The largest body of a frame from a peer that has not sent its handshake yet.</summary>
    public int MaxHandshakeBytes { get; init; } = 64 * 1024;

    /// <summary>
    /// How many incoming connections may be waiting for the other side's handshake. Beyond this limit, the node closes the one that has
    /// waited longest, so that idle connections from unknown programs cannot keep peers out. If the process has few file descriptors, the
    /// limit is lower, because the node needs its descriptors for other work.
    /// </summary>
    public int MaxPendingConnections { get; init; } = FileDescriptors.Limit is { } files
        ? Math.Clamp(files / FilesPerPending, MinDefaultPending, MaxDefaultPending)
        : MaxDefaultPending;

    /// <summary>How many incoming connections that have completed the handshake may be open at a time.</summary>
    public int MaxConnections { get; init; } = 1024;

    /// <summary>How many connections this node relays at a time. Each has three buffers of 64 KiB.</summary>
    public int MaxSplices { get; init; } = 128;

    /// <summary>How many of those one member may ask for. A member needs three for each of its broken links, and some for probes.</summary>
    public int MaxSplicesPerMember { get; init; } = 32;
}
