using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;

namespace Keva.Node.Membership.Clustering;

/// <summary>
/// Runs the node's <see cref="ActorClusterMembership"/> and passes it the current time. Serving keys never waits for this actor.
/// </summary>
internal sealed class ClusteringActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private readonly IActorCluster cluster;
    private readonly ActorClusterMembership state;
    private readonly IActorRef membership;

    /// <param name="cluster">The Akka cluster.</param>
    /// <param name="downAfter">How long a node may be unreachable before the other nodes consider its actors dead.</param>
    /// <param name="now">Returns the monotonic time.</param>
    /// <param name="membership">
    /// The membership actor. It receives the state of the Akka cluster. In return, it reports what Raft's log has decided about the Akka
    /// cluster, which peers exist, and whether Raft has a leader.
    /// </param>
    public ClusteringActor(IActorCluster cluster, TimeSpan downAfter, Func<TimeSpan> now, IActorRef membership)
    {
        this.cluster = cluster;
        this.membership = membership;
        state = new ActorClusterMembership(cluster, downAfter);
        Receive<SurroundingsChanged>(message =>
        {
            var seed = state.View.Seed;
            state.OnSurroundings(message);
            if (state.View.Seed != seed)
            {
                PublishView();
            }
        });
        Receive<MembersChanged>(message =>
        {
            state.OnMembers(message.Members);
            PublishView();
        });
        Receive<ClusteringTick>(_ =>
        {
            if (state.OnTick(now()) is { } reason)
            {
                throw new ActorsGivenUpException(reason);
            }
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        var self = Self;
        cluster.Watch(members => self.Tell(new MembersChanged(members), ActorRefs.NoSender));
        if (cluster.HasApplication)
        {
            Timers.StartPeriodicTimer(ClusteringTick.Instance, ClusteringTick.Instance, TickInterval);
        }

        PublishView();
    }

    private void PublishView() => membership.Tell(new ActorClusterSeen(state.View));

    private sealed record MembersChanged(IReadOnlyList<ActorClusterMember> Members);

    private sealed record ClusteringTick
    {
        public static readonly ClusteringTick Instance = new();
    }
}
