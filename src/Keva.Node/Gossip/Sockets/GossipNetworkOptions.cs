namespace Keva.Node.Gossip.Sockets;

/// <summary>Limits and timeouts of <see cref="SocketGossipNetwork"/>.</summary>
internal sealed record GossipNetworkOptions
{
    public static readonly GossipNetworkOptions Default = new();

    /// <summary>The maximum number of incoming streams that are open at the same time. The protocol code has the same limit.</summary>
    public int MaxInboundStreams { get; init; } = 128;

    /// <summary>The maximum number of outgoing streams that are open at the same time.</summary>
    public int MaxOutboundStreams { get; init; } = 256;

    /// <summary>How many bytes may arrive on one stream: the largest message of the protocol, and its header.</summary>
    public long MaxStreamBytes { get; init; } = (20 << 20) + 1024;

    /// <summary>The longest time for resolving a name.</summary>
    public TimeSpan ResolveTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long a stream may exist, including the time for connecting. The protocol normally ends streams much earlier.</summary>
    public TimeSpan StreamLifetime { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>How long the other side has to close the stream after this side has sent everything.</summary>
    public TimeSpan LingerTime { get; init; } = TimeSpan.FromSeconds(1);
}
