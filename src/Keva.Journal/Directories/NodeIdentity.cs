using Keva.Raft;

namespace Keva.Journal.Directories;

/// <summary>Identifies the node that owns a working directory.</summary>
/// <param name="Node">The node's id, chosen at random when the directory was created.</param>
/// <param name="Name">The name under which the operator starts the node.</param>
/// <param name="Cluster">The id of the node's cluster; zero if the node does not belong to a cluster yet.</param>
/// <param name="FirstConfiguration">
/// The encoded Raft configuration with which the cluster began. Only the nodes that formed the cluster have it; on all others it is empty.
/// The value changes only when <paramref name="Cluster"/> changes.
/// </param>
/// <param name="IsAdmitted">
/// Whether a committed Raft configuration contains the node, as far as the node knows. A configuration that is in the node's log but not
/// committed does not count: it may still be undone, and then the other nodes would have no record of this node.
/// </param>
internal sealed record NodeIdentity(
    NodeId Node, string Name, ulong Cluster, ReadOnlyMemory<byte> FirstConfiguration, bool IsAdmitted = false)
{
    /// <summary>
    /// The longest of this node's current and former election timeouts that a leader's lease may still depend on. By answering a heartbeat,
    /// the node promises not to vote for any other candidate for one election timeout, and the leader may still rely on that promise after
    /// this node has restarted. Zero if unknown.
    /// </summary>
    public TimeSpan ElectionTimeout { get; init; }

    /// <summary>The name that the cluster had when the node became part of it; null if unknown.</summary>
    public string? ClusterName { get; init; }

    /// <summary>The journal that has stored the node's log since the directory was created.</summary>
    public JournalKind Journal { get; init; }

    /// <summary>The clusters that this node has left in recoveries. A recovery that is repeated after a crash needs the first id.</summary>
    internal IReadOnlyList<ulong> FormerClusters { get; init; } = [];

    /// <summary>Null if the node has joined its cluster, has had other members, or has founded it at an operator's request.</summary>
    internal ImplicitFounding? ImplicitFounding { get; init; }

    /// <summary>False if a release before 2.0 has ever written this identity. Those releases admit every machine.</summary>
    internal bool IsClosedByDefault { get; init; } = true;

    /// <summary>Whether the node belongs to a cluster. If it does, it must never start without its journal.</summary>
    public bool IsFormed => Cluster != 0;

    public bool Equals(NodeIdentity? other) =>
        other is not null
        && Node == other.Node
        && string.Equals(Name, other.Name, StringComparison.Ordinal)
        && Cluster == other.Cluster
        && IsAdmitted == other.IsAdmitted
        && ElectionTimeout == other.ElectionTimeout
        && string.Equals(ClusterName, other.ClusterName, StringComparison.Ordinal)
        && Journal == other.Journal
        && ImplicitFounding == other.ImplicitFounding
        && FirstConfiguration.Span.SequenceEqual(other.FirstConfiguration.Span);

    public override int GetHashCode() => HashCode.Combine(Node, Cluster);

    /// <summary>The identity with which the node continues its data in a new cluster.</summary>
    internal NodeIdentity AsFounderOf(ulong cluster, ReadOnlyMemory<byte> firstConfiguration) => this with
    {
        Cluster = cluster,
        FirstConfiguration = firstConfiguration,
        IsAdmitted = true,
        FormerClusters = [.. FormerClusters, Cluster],
        ImplicitFounding = null,
    };

    /// <summary>The identity with which the node asks to join a cluster that another survivor has founded.</summary>
    internal NodeIdentity AsJoinerOf(ulong cluster) =>
        this with { Cluster = cluster, FirstConfiguration = default, IsAdmitted = false, FormerClusters = [], ImplicitFounding = null };
}
