using Akka.Actor;
using Akka.Cluster;
using Keva.Node.Clustering;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Transport.Associations;
using Keva.Raft;
using Keva.Raft.Membership;
using Member = Akka.Cluster.Member;
using ClusterEvent = Akka.Cluster.ClusterEvent;

namespace Keva.Node.Membership.Clustering;

/// <summary>The Akka.Cluster extension of an actor system.</summary>
internal sealed class AkkaCluster : IActorCluster
{
    private readonly ActorSystem system;
    private readonly Cluster cluster;
    private IActorRef? joinRepeater;

    /// <param name="system">The actor system.</param>
    /// <param name="self">The node that runs in the actor system.</param>
    /// <param name="hasApplication">Whether the actor system belongs to an application.</param>
    public AkkaCluster(ActorSystem system, NodeId self, bool hasApplication)
    {
        this.system = system;
        HasApplication = hasApplication;
        cluster = Cluster.Get(system);
        Self = new NodeRun(self, cluster.SelfUniqueAddress.Uid);
    }

    public NodeRun Self { get; }

    public bool HasApplication { get; }

    public void Watch(Action<IReadOnlyList<ActorClusterMember>> changed) =>
        system.ActorOf(ActorProps.Create(() => new Watcher(cluster, changed)), "akka-cluster-watcher");

    public void JoinItself() => cluster.Join(cluster.SelfAddress);

    public void Join(IReadOnlyList<(string Name, NodeId Node)> nodes) => cluster.JoinSeedNodes(nodes.Select(AddressOf));

    public void RepeatJoin(IReadOnlyList<(string Name, NodeId Node)> members)
    {
        joinRepeater ??= system.ActorOf(ActorProps.Create(() => new JoinRepeater(cluster)), "akka-join-repeater");
        joinRepeater.Tell(new JoinRepeater.Ask([.. members.Select(AddressOf)]));
    }

    public void Down(NodeRun run)
    {
        // Akka's Down takes only an address, and a restarted node has the same address as before. Without this check, Akka would mark the
        // node's new process as down instead of the old one.
        if (cluster.State.Members.FirstOrDefault(member => RunOf(member) == run) is { } gone)
        {
            cluster.Down(gone.Address);
        }
    }

    private static NodeRun RunOf(Member member) =>
        AkkaAddress.TryReadNode(member.Address, out var node) ? new NodeRun(node, member.UniqueAddress.Uid) : NodeRun.None;

    private static ActorSystemStatus StatusOf(Member member, bool isUnreachable) => member.Status switch
    {
        MemberStatus.Down or MemberStatus.Removed => ActorSystemStatus.Down,
        MemberStatus.Leaving or MemberStatus.Exiting => ActorSystemStatus.Leaving,
        _ when isUnreachable => ActorSystemStatus.Unreachable,
        MemberStatus.Joining => ActorSystemStatus.Joining,
        _ => ActorSystemStatus.Up,
    };

    private Address AddressOf((string Name, NodeId Node) node) => cluster.SelfAddress.WithHost(AkkaAddress.HostOf(node.Name, node.Node));

    /// <summary>
    /// Reports the full list of members. Akka reports only individual changes, so this actor asks Akka for the whole cluster state after
    /// each change. That is cheap, because the state is small and seldom changes.
    /// </summary>
    private sealed class Watcher : ReceiveActor
    {
        private static readonly Comparer<Member> OldestFirst = Comparer<Member>.Create((left, right) => left switch
        {
            _ when left.Equals(right) => 0,
            _ when left.IsOlderThan(right) => -1,
            _ => 1,
        });

        private readonly Cluster cluster;

        public Watcher(Cluster cluster, Action<IReadOnlyList<ActorClusterMember>> changed)
        {
            this.cluster = cluster;
            Receive<ClusterEvent.CurrentClusterState>(state => changed(
            [
                .. state.Members.Order(OldestFirst)
                    .Select(member => new ActorClusterMember(RunOf(member), StatusOf(member, state.Unreachable.Contains(member))))
                    .Where(member => !member.Run.IsNone),
            ]));
            Receive<ClusterEvent.IClusterDomainEvent>(_ => cluster.SendCurrentClusterState(Self));
        }

        protected override void PreStart() =>
            cluster.Subscribe(Self, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));

        protected override void PostStop() => cluster.Unsubscribe(Self);
    }
}
