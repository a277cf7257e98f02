namespace Keva.Serf;

/// <summary>
/// How often nodes send gossip, and how long they wait for each other. One set of these values is called a profile, and all nodes of a
/// cluster should use the same profile. The defaults are those of Serf's profile lan (memberlist 0.2.2, config.go).
/// </summary>
internal sealed record GossipTiming
{
    public static GossipTiming Lan { get; } = new();

    /// <summary>How long an exchange over a TCP stream may take.</summary>
    public TimeSpan StreamTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How many other nodes are asked to ping a node that does not answer.</summary>
    public int IndirectChecks { get; init; } = 3;

    /// <summary>Determines how many times each broadcast is sent: this value multiplied by the logarithm of the cluster's size.</summary>
    public int RetransmitMultiplier { get; init; } = 4;

    /// <summary>
    /// The minimum suspicion timeout, in probe intervals, is this value multiplied by the logarithm of the cluster's size.
    /// </summary>
    public int SuspicionMultiplier { get; init; } = 4;

    /// <summary>The maximum suspicion timeout, as a multiple of the minimum suspicion timeout.</summary>
    public int SuspicionMaxTimeoutMultiplier { get; init; } = 6;

    /// <summary>How often a node exchanges its whole state with a random other node.</summary>
    public TimeSpan PushPullInterval { get; init; } = TimeSpan.FromSeconds(30);

    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a node may take to answer a ping before other nodes are asked to ping it, too.</summary>
    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    public TimeSpan GossipInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    public int GossipNodes { get; init; } = 3;

    /// <summary>
    /// How long a node still receives gossip after it was declared dead. If the node is in fact alive, the gossip tells it that it was
    /// declared dead, so that the node can refute the claim.
    /// </summary>
    public TimeSpan GossipToTheDeadTime { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// A node that misses expected answers assumes that it is slow itself, and probes more slowly. This is the largest factor by which it
    /// slows down.
    /// </summary>
    public int AwarenessMaxMultiplier { get; init; } = 8;
}
