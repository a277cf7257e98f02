using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Feeds;
using Keva.Node.Health.Fitness;
using Keva.Node.Hosting.Settings;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Node.Transport;
using Keva.Raft;

namespace Keva.Node.Hosting;

/// <summary>The objects that a node's actors share with its services and its network. Any thread may read them.</summary>
internal sealed class NodeState
{
    public NodeState(NodeSettings settings, NodePorts ports)
    {
        var identity = ports.Identities.Current;
        var clock = ports.Clock;
        IsNew = !identity.IsFormed;
        Spaces = new SpaceDirectory { Revisions = new RevisionClock(ports.RevisionClock) };
        SpaceHealth = new SpaceHealthMonitor(Spaces, Now);
        Fitness = new NodeFitness(identity.Node, Now)
        {
            Journal = ports.Journal.Statistics,
            IsInOtherZone = settings.Membership.IsInOtherZone,
        };
        Views = new ClusterViewHolder(InitialView(settings, identity), new NodeStatusSource(Spaces, SpaceHealth, Fitness, ports.Links));
        Inbound = new InboundPeers(ports.Logger, clock, Spaces.Revisions, Fitness, ports.Admission);
        Readiness = new SpaceReadiness(Spaces, Views, clock) { IsSuccessor = settings.Membership.LeaveOnStop && IsNew };
        Feeds = new ChangeFeeds(ports.Memory, clock) { IsAlwaysWanted = settings.Backup is { Changes: true, Directory.Length: > 0 } };

        TimeSpan Now() => clock.GetElapsedTime(0);
    }

    /// <summary>Whether the node belonged to no cluster at its start.</summary>
    public bool IsNew { get; }

    /// <summary>The cluster as this node sees it.</summary>
    public ClusterViewHolder Views { get; }

    /// <summary>The spaces of the cluster, and their replicas on this node.</summary>
    public SpaceDirectory Spaces { get; }

    public SpaceHealthMonitor SpaceHealth { get; }

    public SpaceReadiness Readiness { get; }

    public NodeFitness Fitness { get; }

    /// <summary>Receives the connections of other nodes.</summary>
    public InboundPeers Inbound { get; }

    /// <summary>The latest changes of this node's replicas.</summary>
    public ChangeFeeds Feeds { get; }

    private static ClusterView InitialView(NodeSettings settings, NodeIdentity identity) => new(
        settings.ClusterName,
        identity.IsFormed ? new ClusterId(identity.Cluster).ToString() : null,
        identity.Node,
        identity.Name,
        NodeId.None,
        Term.Zero,
        0,
        0,
        IsReady: false,
        identity.IsFormed ? "the node is loading its data" : "the node is not yet part of a cluster",
        IsStopping: false,
        [])
    {
        IsAlone = settings.InitialMembers.Length == 1,
    };
}
