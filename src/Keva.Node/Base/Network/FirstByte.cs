using Keva.Node.Transport;

namespace Keva.Node.Base.Network;

/// <summary>The protocol of a connection to the port that nodes use to talk to each other.</summary>
internal enum ConnectionKind
{
    /// <summary>Keva's own protocol between nodes: the <see cref="Preface"/>, followed by frames.</summary>
    Peer,

    /// <summary>
    /// A gossip stream in the Serf protocol. Its first byte is a message type from 0 to 13, or 244 if the stream has a label.
    /// </summary>
    Gossip,

    /// <summary>A TLS record of type "handshake".</summary>
    Tls,

    /// <summary>None of the protocols above.</summary>
    Unknown,
}

/// <summary>One port serves several protocols. The first byte that a client sends tells which protocol the client speaks.</summary>
internal static class FirstByte
{
    private const byte LastGossipType = 13;
    private const byte GossipLabel = 244;
    private const byte TlsHandshake = 0x16;

    public static ConnectionKind Classify(byte first) => first switch
    {
        (byte)'K' => ConnectionKind.Peer,
        <= LastGossipType or GossipLabel => ConnectionKind.Gossip,
        TlsHandshake => ConnectionKind.Tls,
        _ => ConnectionKind.Unknown,
    };

    /// <summary>Why the node refuses a connection that begins with this byte; null if it accepts the connection.</summary>
    public static string? WhyRefused(byte first) => Classify(first) switch
    {
        ConnectionKind.Peer => null,
        ConnectionKind.Gossip => "it speaks the gossip protocol where a node was expected",
        ConnectionKind.Tls => "it speaks TLS, and this node has no certificate: see [security] in keva.toml",
        _ when first is >= (byte)'A' and <= (byte)'Z' =>
            "it is not a Keva node; if it is an HTTP client, it must connect to the node's user_port",
        _ => "it is not a Keva node",
    };
}
