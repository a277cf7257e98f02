using Keva.Node.Configuration.Layers;

namespace Keva.Node.Gossip;

/// <summary><c>gossip</c>: how nodes use the Serf protocol to find each other and to detect failures.</summary>
internal sealed record GossipSettings
{
    /// <summary>How often this node probes another one. 10 ms to 1 min.</summary>
    public required TimeSpan ProbeInterval { get; init; }

    /// <summary>
    /// How long this node waits for the answer to a probe before it asks other nodes to probe, too. 1 ms to 1 min, and less than
    /// <see cref="ProbeInterval"/>.
    /// </summary>
    public required TimeSpan ProbeTimeout { get; init; }

    /// <summary>The time, in probe intervals, within which a suspected node must prove that it is alive. 1 to 100.</summary>
    public required int SuspicionMultiplier { get; init; }

    /// <summary>How often a node gossips updates to other nodes. 10 ms to 1 min.</summary>
    public required TimeSpan GossipInterval { get; init; }

    /// <summary>The number of nodes to which a node gossips updates in each round. 1 to 100.</summary>
    public required int GossipNodes { get; init; }

    /// <summary>How often a node exchanges its whole state with another one. 1 s to 1 h.</summary>
    public required TimeSpan PushPullInterval { get; init; }

    /// <summary>How often a node tries to reach failed nodes. 1 s to 1 h.</summary>
    public required TimeSpan ReconnectInterval { get; init; }

    /// <summary>How long nodes that left or failed are remembered. 1 min to 365 d.</summary>
    public required TimeSpan TombstoneTimeout { get; init; }

    /// <summary>
    /// How long a failed node's name stays bound to its old address. After that, the node may return at another address. From 1 s to 24 h.
    /// </summary>
    public required TimeSpan DeadNodeReclaimTime { get; init; }

    /// <summary>The secret key that encrypts gossip; empty for no encryption. Ignored once the file <c>keyring.json</c> exists.</summary>
    public required ReadOnlyMemory<byte> EncryptKey { get; init; }

    /// <summary>Whether messages are compressed if that makes them smaller.</summary>
    public required bool Compression { get; init; }

    internal static GossipSettings Bind(SettingsSection section) => new()
    {
        ProbeInterval = section.Duration("probe-interval", "10ms", "1m"),
        ProbeTimeout = section.Duration("probe-timeout", "1ms", "1m"),
        SuspicionMultiplier = (int)section.Count("suspicion-multiplier", 1, 100),
        GossipInterval = section.Duration("gossip-interval", "10ms", "1m"),
        GossipNodes = (int)section.Count("gossip-nodes", 1, 100),
        PushPullInterval = section.Duration("push-pull-interval", "1s", "1h"),
        ReconnectInterval = section.Duration("reconnect-interval", "1s", "1h"),
        TombstoneTimeout = section.Duration("tombstone-timeout", "1m", "365d"),
        DeadNodeReclaimTime = section.Duration("dead-node-reclaim-time", "1s", "24h"),
        EncryptKey = section.EncryptionKey("encrypt-key"),
        Compression = section.Switch("compression"),
    };
}
