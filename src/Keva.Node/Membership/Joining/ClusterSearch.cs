using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Node.Membership.Joining;

/// <summary>
/// Finds the cluster for a node that was started with <c>--join</c>, by reading the gossip tags of other nodes. If no node belongs to a
/// cluster yet, and the expected number of nodes is present, these nodes form a cluster (<see cref="ClusterFormation"/>).
/// </summary>
/// <param name="clusterName">The cluster's name.</param>
/// <param name="self">This node's name.</param>
/// <param name="expected">
/// The number of nodes needed to form a new cluster if no cluster is found; 0 if this node must never form a cluster.
/// </param>
/// <param name="adoptsName">
/// Whether the node adopts the name of the cluster that it finds, because its settings name no cluster.
/// </param>
internal sealed class ClusterSearch(string clusterName, string self, int expected, bool adoptsName = false)
{
    private const string NoNodeFound = "no other node was found yet; check that a node to join is running, and that this node can reach it";

    /// <summary>The number of nodes in this node's seed list.</summary>
    internal int SeedCount { get; init; }

    /// <summary>If there are any, only these nodes form a cluster, however many nodes are expected.</summary>
    internal IReadOnlyList<string> NamedFounders { get; init; } = [];

    /// <inheritdoc cref="HoldFormation"/>
    internal string? Hold { get; set; }

    /// <summary>The cluster to join; none until it is found.</summary>
    public ClusterId Found { get; private set; }

    /// <summary>
    /// The name of the cluster that this node has found and adopts as its own cluster name. The node must then search again with this name.
    /// </summary>
    public string? AdoptedName { get; private set; }

    /// <summary>
    /// The nodes that form a new cluster, including this node. Empty while there are too few nodes, or if this node is not one of them. As
    /// soon as all nodes know the same set of nodes through gossip, they all choose the same founders.
    /// </summary>
    public IReadOnlyList<GossipPeer> Founders { get; private set; } = [];

    /// <summary>What the node is waiting for, as a text for operators.</summary>
    public string Obstacle { get; private set; } = NoNodeFound;

    /// <param name="peers">All nodes known through gossip, including this node, ordered by name.</param>
    /// <param name="otherClusters">The names of other clusters to which the seeds belong.</param>
    public void OnPeers(IReadOnlyList<GossipPeer> peers, params IReadOnlyList<string> otherClusters)
    {
        // A founder may have formed the cluster and failed before it could notify any other node. So a failed node still counts as a
        // founder, unless it leaves the gossip pool. If another node took its place, a second cluster could be formed.
        var known = peers
            .Where(peer => peer.ClusterName == clusterName && peer.Status is GossipStatus.Alive or GossipStatus.Failed)
            .ToArray();
        var clusters = known
            .Where(peer => peer.Status == GossipStatus.Alive && !peer.Cluster.IsNone)
            .Select(peer => peer.Cluster)
            .Distinct()
            .ToArray();
        if (adoptsName && otherClusters.Count > 0)
        {
            Adopt(clusters.Length > 0 ? [clusterName, .. otherClusters] : otherClusters);
            return;
        }

        Found = clusters is [var only] ? only : ClusterId.None;
        if (!Found.IsNone)
        {
            return;
        }

        if (clusters.Length > 1)
        {
            Obstacle =
                $"the seeds belong to {clusters.Length} different clusters with the name '{clusterName}' ({string.Join(", ", clusters)}); "
                    + "name only seeds of one cluster";
            return;
        }

        if (Hold is not null)
        {
            (Founders, Obstacle) = ([], Hold);
            return;
        }

        Wait(known, otherClusters);
    }

    private void Adopt(IReadOnlyList<string> names)
    {
        Found = ClusterId.None;
        Founders = [];
        if (names is [var only])
        {
            AdoptedName = only;
        }
        else
        {
            Obstacle = $"the nodes to join are in {names.Count} clusters ({string.Join(", ", names)}); name only nodes of one cluster";
        }
    }

    private void Wait(GossipPeer[] known, IReadOnlyList<string> otherClusters)
    {
        var isNamed = NamedFounders.Count > 0;
        var founders = isNamed
            ? Array.FindAll(known, peer => NamedFounders.Contains(peer.Name, StringComparer.Ordinal))
            : [.. known.Take(expected)];
        var mayForm = isNamed || expected > SeedCount / 2;
        if (mayForm && founders.Length == (isNamed ? NamedFounders.Count : expected) && founders.Any(founder => founder.Name == self))
        {
            Founders = founders;
            var failed = string.Join(
                ", ", founders.Where(founder => founder.Status == GossipStatus.Failed).Select(founder => founder.Name));
            var agreement = isNamed ? "have the same membership.founders" : $"expect {CountText.Of(expected, "node")} (--expect)";
            var succession = $". Only if its directory is lost, give its place to another node (keva force-leave {failed.Split(',')[0]})";
            Obstacle = failed.Length == 0
                ? $"all nodes that are to form the cluster must reach each other, and must all {agreement}"
                : $"{failed} failed, and may have formed the cluster before: start it again{(isNamed ? "" : succession)}";
            return;
        }

        Founders = [];
        var alive = known.Where(peer => peer.Status == GossipStatus.Alive).ToArray();
        var others = alive.Count(peer => peer.Name != self);
        if (others == 0 && otherClusters.Count > 0)
        {
            Obstacle = $"the nodes to join are in the cluster '{string.Join("', '", otherClusters)}', and this node was given the name "
                + $"'{clusterName}': correct cluster.name, or the addresses";
        }
        else if (isNamed)
        {
            var missing = string.Join(", ", NamedFounders.Except(alive.Select(peer => peer.Name), StringComparer.Ordinal));
            Obstacle = $"no node that was found is in a cluster, and only {string.Join(", ", NamedFounders)} form one (membership.founders)"
                + (missing.Length > 0 ? $"; missing: {missing}" : "");
        }
        else if (expected > 0 && !mayForm)
        {
            Obstacle = $"no node that was found is in a cluster, and this node forms none: membership.bootstrap-expect ({expected}) must "
                + $"be more than half of the {SeedCount} nodes to join; otherwise these nodes could form two clusters";
        }
        else if (expected > 0 && founders.Length == expected)
        {
            Obstacle = $"this node expects {expected} nodes, so it waits until {string.Join(", ", founders.Select(one => one.Name))} have "
                + "formed the cluster; if they do not, check that all nodes have the same --expect";
        }
        else if (expected > 0)
        {
            var verb = alive.Length == 1 ? "is" : "are";
            Obstacle = $"{alive.Length} of the {expected} nodes that form the cluster together {verb} running";
        }
        else
        {
            // This text for operators must never advise starting a node without --join. If the cluster already exists, that node would
            // found a second cluster.
            Obstacle = others == 0
                ? NoNodeFound
                : $"no node that was found is in a cluster ({CountText.Of(others, "other")}); start a member of the cluster, "
                    + "or, to begin a new cluster, start all nodes with --expect and their number "
                    + "(the setting membership.bootstrap-expect)";
        }
    }
}
