using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Raft;

namespace Keva.Node.Routing.Forwarding;

/// <summary>Notifies the <see cref="ResponderActor"/> that this replica takes requests from other nodes, or that it has changed.</summary>
/// <param name="Host">Gets the requests for snapshots.</param>
/// <param name="IsComplete">Whether the replica had the space's data when it started.</param>
/// <param name="IsWanted">Whether the table of spaces assigns a replica to this node.</param>
internal sealed record ServedReplica(
    GroupId Group, IActorRef Host, IActorRef Gateway, ClusterViewHolder Views, StoreStatistics Statistics, bool IsComplete, bool IsWanted)
{
    /// <summary>A replica without data must refuse every request, because its answer would be "no keys".</summary>
    public bool HasData => (IsComplete || Views.WasReady) && Views.Current.Quarantine is null;

    /// <summary>The actor that serves the request; null if another member must serve it.</summary>
    public IActorRef? ReceiverOf(object request) => SpaceRequests.KindOf(request).Delivery switch
    {
        // If this follower is no longer wanted, the group may have removed it already. It would then never learn of a commit.
        Delivery.Write or Delivery.Read => IsWanted || Views.Current.Leader == Views.Current.Self ? Gateway : null,
        _ => Host,
    };
}

/// <summary>
/// The replica takes no more requests. Its parent sends this node's clients elsewhere, and forwards this message to the
/// <see cref="ResponderActor"/>. That actor closes the gateway after the last request that it passes on.
/// </summary>
internal sealed record ReplicaCloses(GroupId Group, IActorRef Gateway);

/// <summary>The node stops, so the <see cref="ResponderActor"/> must end the watches of other nodes, and close the gateway.</summary>
internal sealed record DrainReplica(GroupId Group, IActorRef Gateway);
