using System.Net;

namespace Keva.Serf;

/// <summary>The settings of a node: its name, its address, and how it behaves in its cluster.</summary>
internal sealed record SerfOptions
{
    /// <summary>The node's name. It must be unique in the cluster and have at most 256 bytes in UTF-8.</summary>
    public required string Name { get; init; }

    /// <summary>The address at which other nodes reach this one, over UDP and TCP.</summary>
    public required IPEndPoint Advertise { get; init; }

    public IReadOnlyDictionary<string, string> Tags { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>The keys for gossip. If there is at least one, the node encrypts its gossip and refuses plain text.</summary>
    public Keyring Keyring { get; init; } = Keyring.Empty;

    /// <summary>
    /// Whether the node accepts plain text although it has keys. While encryption is being switched on in a running cluster, nodes with and
    /// without keys must understand each other.
    /// </summary>
    public bool TakesPlain { get; init; }

    /// <summary>Whether the node sends plain text although it has keys, so that nodes without keys understand it.</summary>
    public bool SendsPlain { get; init; }

    public GossipTiming Timing { get; init; } = GossipTiming.Lan;

    /// <summary>Whether to compress sent messages. The node always accepts compressed messages.</summary>
    public bool Compress { get; init; } = true;

    /// <summary>The largest size of a datagram.</summary>
    public int DatagramBytes { get; init; } = 1_400;

    /// <summary>
    /// How long a node must have been dead before a node at another address may take over its name. Zero means that the name can never be
    /// taken over, as with HashiCorp's Serf agents.
    /// </summary>
    public TimeSpan DeadNodeReclaimTime { get; init; }

    /// <summary>
    /// A leaving node gossips two messages: its intent to leave, and then that it is dead. This is the longest time that the node waits for
    /// each of the two messages to be sent.
    /// </summary>
    public TimeSpan BroadcastTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a node keeps answering pings after it has announced that it is leaving, so that the announcement can spread.
    /// </summary>
    public TimeSpan LeavePropagateDelay { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan ReapInterval { get; init; } = TimeSpan.FromSeconds(15);

    public TimeSpan ReconnectInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long the cluster remembers a failed member.</summary>
    public TimeSpan ReconnectTimeout { get; init; } = TimeSpan.FromHours(24);

    /// <summary>How long the cluster remembers a member that left.</summary>
    public TimeSpan TombstoneTimeout { get; init; } = TimeSpan.FromHours(24);

    /// <summary>How long this node remembers an intent to join or leave that is about a node which it does not know yet.</summary>
    public TimeSpan RecentIntentTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Determines how long a query accepts answers. The timeout, in gossip intervals, is this value multiplied by the logarithm of the
    /// cluster's size.
    /// </summary>
    public int QueryTimeoutMultiplier { get; init; } = 16;

    /// <summary>
    /// A function that takes a node's name and tags, and returns whether that node may be in this cluster. If the function is null, every
    /// node is admitted. This node ignores a refused node and does not pass on its messages. If the function's results change, call
    /// <see cref="SerfNode.ExpelStrangers"/>.
    /// </summary>
    public Func<string, IReadOnlyDictionary<string, string>, bool>? Admits { get; init; }

    /// <summary>Whether a node whose name is in use at another address asks the cluster which of the two nodes may stay.</summary>
    public bool ResolveNameConflicts { get; init; } = true;
}
