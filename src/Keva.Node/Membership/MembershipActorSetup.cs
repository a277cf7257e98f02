using Akka.Actor;
using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Node.Transport;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Membership;

/// <summary>What the membership actor needs.</summary>
/// <param name="Options">What the settings say about the node and its cluster.</param>
/// <param name="Identities">Stores the node's identity.</param>
/// <param name="Network">Connects to other nodes.</param>
/// <param name="Logger">Where the node logs.</param>
/// <param name="Random">The source of random numbers.</param>
/// <param name="Inbound">Receives connections from other nodes.</param>
/// <param name="Gateway">The gateway actor. It tells users why the node does not serve yet.</param>
/// <param name="Views">Holds the present view of the cluster.</param>
/// <param name="Gossip">Creates the gossip actor, given the node's identity and the actor to which gossip reports.</param>
internal sealed record MembershipActorSetup(
    MembershipOptions Options,
    IIdentityStore Identities,
    IPeerNetwork Network,
    IPeerLinks Links,
    ILogger Logger,
    Random Random,
    InboundPeers Inbound,
    IActorRef Gateway,
    ClusterViewHolder Views,
    Func<NodeIdentity, IActorRef, Props> Gossip)
{
    /// <summary>
    /// Creates the actor for Akka.Cluster, given the actor to which it reports; null if the node stays out of Akka.Cluster.
    /// </summary>
    public required Func<IActorRef, Props>? Clustering { get; init; }

    /// <summary>
    /// Looks for backups with keys, without blocking. Calls back with a clause that says where they are, or with null if there are none.
    /// </summary>
    public required Action<Action<string?>> FindBackups { get; init; }

    internal FoundingStatus Founding { get; init; } = new();

    internal TimeProvider Clock { get; init; } = TimeProvider.System;
}
