using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.Requests;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Store.Rounds;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Placement.Replicas;

/// <summary>What all replicas of spaces on a node have in common.</summary>
/// <param name="Identity">This node and its cluster.</param>
/// <param name="Raft">The settings of consensus.</param>
/// <param name="Membership">Decides about the members of a space's Raft group.</param>
/// <param name="Workers">Creates the actors that work on a replica for a backup or a repair.</param>
/// <param name="Gateway">The settings of the gateway.</param>
/// <param name="JournalActor">The actor that keeps the logs of all groups.</param>
/// <param name="MembershipActor">The actor that knows which nodes are connected.</param>
/// <param name="Cluster">The gateway of the cluster's main Raft group (group 0), which keeps the table of spaces.</param>
/// <param name="Views">The members of the cluster, as this node sees them.</param>
/// <param name="Directory">Stores the route that requests take to each space.</param>
/// <param name="Random">Seeds the random numbers of each replica.</param>
internal sealed record SpaceReplicaSetup(
    ClusterIdentity Identity,
    GroupSetup Groups,
    RaftOptions Raft,
    IMembershipRules Membership,
    IReplicaWorkers Workers,
    GatewayOptions Gateway,
    ISpaceCheckpoints Checkpoints,
    IActorRef JournalActor,
    IActorRef MembershipActor,
    IActorRef Cluster,
    ClusterViewHolder Views,
    SpaceDirectory Directory,
    Random Random)
{
    public TimeProvider Clock => Groups.Clock;

    public ILogger Logger => Groups.Logger;

    /// <summary>What this node knows about the members of a space before it has heard from them.</summary>
    public ClusterView InitialView => new(
        Identity.ClusterName, Identity.Cluster.ToString(), Identity.Self, Identity.SelfName, NodeId.None, Term.Zero, 0, 0,
        IsReady: false, "the node is loading the space", IsStopping: false, []);

    /// <summary>A node that has been silent for this long loses its replicas, if another node can take them.</summary>
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromMinutes(10);

    public required SaveFile SaveFile { get; init; }

    /// <summary>Returns the rounds in this node's replica of group 0.</summary>
    public required Func<RoundState> MainRounds { get; init; }

    /// <summary>When the journal was last written before this process started; null if that is not known.</summary>
    public required DateTimeOffset? LastWriteBeforeStart { get; init; }

    /// <summary>Is notified of each replica that starts; may be null.</summary>
    public required INodeObserver? Observer { get; init; }

    /// <inheritdoc cref="GroupSetup.Now"/>
    public TimeSpan Now() => Groups.Now();
}
