using Akka.Actor;
using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Node.Hosting;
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
    public Func<IActorRef, Props>? Clustering { get; init; }

    /// <inheritdoc cref="NodePorts.FindBackups"/>
    internal Action<Action<string?>> FindBackups { get; init; } = static completed => completed(null);

    internal FoundingStatus Founding { get; init; } = new();

    internal TimeProvider Clock { get; init; } = TimeProvider.System;
}
