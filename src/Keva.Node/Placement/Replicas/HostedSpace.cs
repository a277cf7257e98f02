using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Health;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>This node's actors and state for one space. Only <see cref="HostedSpaces"/> uses it.</summary>
internal sealed class HostedSpace(SpaceChanged change, IActorRef remote, ClusterViewHolder remoteViews)
{
    private readonly SpaceRoute remoteRoute = new(remote, remoteViews, Replica: null);
    private SpaceRoute? published;

    public SpaceChanged Change { get; set; } = change;

    public Space Space => Change.Space;

    public IActorRef Remote => remote;

    /// <summary>The replica; null if there is none.</summary>
    public IActorRef? Replica { get; set; }

    /// <summary>
    /// Whether this node had a replica before its last restart. If the space's members are changed twice in quick succession, the table of
    /// spaces may no longer list this node while the Raft group still needs this replica. So the replica stays until the group has removed
    /// it.
    /// </summary>
    public bool HadReplica { get; init; }

    /// <summary>Whether the space's Raft group has removed an earlier replica on this node.</summary>
    public bool HasLeft { get; set; }

    /// <summary>Whether <see cref="Replica"/> takes no more requests, because it is about to delete its data.</summary>
    public bool IsClosing { get; set; }

    /// <summary>Set once the replica has loaded its data.</summary>
    public ReplicaLoaded? Loaded { get; set; }

    /// <summary>The actor for the refill, while this node prepares the first replica of the space.</summary>
    public IActorRef? Refiller { get; set; }

    /// <summary>The log of the former space's replica, until the <see cref="Refiller"/> has it.</summary>
    public RecoveredLog? OriginLog { get; set; }

    /// <summary>Whether the first replica's checkpoint is complete, so that the refill can be deleted from the table.</summary>
    public bool IsFilled { get; set; }

    /// <summary>Whether this node waits for another member to report the status of the space.</summary>
    public bool IsAsking { get; set; }

    /// <summary>The result of the last inspection of <see cref="Replica"/>; null if there was none.</summary>
    public ReplicaInspected? Inspected { get; set; }

    /// <summary>Whether an inspection of <see cref="Replica"/> is in progress.</summary>
    public bool IsInspecting { get; set; }

    /// <summary>Whether the status must come from another member.</summary>
    public bool LacksStatus => published?.OwnStatus is null;

    public bool NeedsReplica(NodeId self) =>
        SpaceMembers.Wanted(Space).IsVoter(self) || (!HasLeft && (HadReplica || SpaceMembers.Known(Space).IsVoter(self)));

    /// <summary>The answer to <see cref="DescribeReplica"/>; null while the replica has not shown its log yet.</summary>
    public SpaceStatus? Describe(SpaceReplicaSetup setup)
    {
        if (Replica is null)
        {
            // A node that has left the group, and is not wanted back, votes for nobody.
            var hasLeft = HasLeft && !SpaceMembers.Wanted(Space).IsVoter(setup.Identity.Self);
            var never = new EntryId(new LogIndex(long.MaxValue), new Term(long.MaxValue));
            return new SpaceStatus(null, null, 0, 0, ClusterHealth.Empty) { VotesFrom = hasLeft ? never : default };
        }

        if (Loaded?.Route is not { Views.Statistics: { } log } route)
        {
            return null;
        }

        var store = route.Replica!.Statistics;
        var status = SpaceStatus.Of(route.Views.Current, store);
        if (!Loaded.IsComplete && store.AppliedIndex == 0)
        {
            return status with { VotesFrom = log.Forgotten };
        }

        var last = new EntryId(new LogIndex(log.LastIndex), new Term(log.LastTerm));
        var isApplied = status.Leader is not null || store.AppliedIndex >= log.LastIndex;
        var inspected = Inspected?.LastEntry == last ? Inspected.Content : null;
        return status with
        {
            LastEntry = last,
            Content = isApplied ? ReplicaContent.Of(Space, store.Keys, Loaded.OwnTable()) : inspected,
            NewestAt = route.Views.LastContact(setup.Clock) ?? setup.LastWriteBeforeStart,
        };
    }

    /// <summary>
    /// Publishes the route to the space. While the local replica is still receiving its data or is about to be removed, requests go to
    /// other members.
    /// </summary>
    /// <param name="directory">Gets the route.</param>
    /// <param name="self">This node.</param>
    /// <param name="isConfirmed">
    /// Whether the table of spaces is confirmed. Until then, a replica gets no votes, but the only voter would not need any.
    /// </param>
    public void PublishRoute(SpaceDirectory directory, NodeId self, bool isConfirmed)
    {
        var isServing = Loaded is { } loaded && (loaded.IsComplete || loaded.Route.Views.WasReady)
            && !IsClosing && SpaceMembers.Wanted(Space).IsVoter(self)
            && (isConfirmed || SpaceMembers.Known(Space).Voters.Length > 1);
        var route = isServing ? Loaded!.Route : remoteRoute;
        if (!ReferenceEquals(route, published))
        {
            published = route;
            directory.Set(Space.Group, route);
        }
    }
}
