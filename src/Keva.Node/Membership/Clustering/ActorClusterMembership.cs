using Keva.Node.Clustering;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Node.Membership.Clustering;

/// <summary>
/// Makes this node found or join the Akka cluster. Raft's log names the founder. The founder is not just a node but one run of that node:
/// one process, from its start to its exit. The founder starts the Akka cluster by joining its own address. Every other node joins a node
/// that is already in the Akka cluster. So there is no need for a list of seed nodes, there is never more than one Akka cluster, and any
/// majority of the nodes can form that cluster.
/// </summary>
/// <param name="cluster">The Akka cluster.</param>
/// <param name="downAfter">How long a node may be unreachable before the other nodes consider its actors dead.</param>
internal sealed class ActorClusterMembership(IActorCluster cluster, TimeSpan downAfter)
{
    // How long this node waits before it founds a new Akka cluster. The delay gives the reachable members of the former Akka cluster time
    // to learn that their cluster is being replaced.
    private static readonly TimeSpan FoundingDelay = TimeSpan.FromSeconds(3);

    private SurroundingsChanged surroundings = new(ActorCluster.None, [], HasLeader: false);
    private IReadOnlyList<ActorClusterMember> members = [];
    private (NodeRun Seed, string Nodes) asked;
    private (string Name, NodeId Node)[] askedAgain = [];
    private NodeRun earlierSeed;
    private TimeSpan? lastContact;
    private TimeSpan? joinsItselfAt;
    private Founding founding;
    private bool wasDownedInLog;

    private enum Founding
    {
        No,
        Waiting,
        Done,
    }

    // A founder announces its Akka cluster even while it waits to found it. Otherwise a new leader would find no node in that cluster, and
    // would name another founder.
    public ActorClusterView View =>
        new(cluster.Self, IsMember || founding != Founding.No ? asked.Seed : NodeRun.None, cluster.HasApplication, members);

    private bool IsMember => members.Any(member => member.Run == cluster.Self);

    // How long this node's actors may run without contact with a majority. This is two thirds of downAfter, so that this node's actors have
    // stopped before the other nodes replace them.
    private TimeSpan IsolationTimeout => downAfter * 2 / 3;

    public void OnSurroundings(SurroundingsChanged now)
    {
        if (now.Decided.Seed != surroundings.Decided.Seed)
        {
            earlierSeed = surroundings.Decided.Seed;
            if (founding == Founding.Waiting)
            {
                // The log has named another founder. If this node still founded an Akka cluster, there would be two.
                founding = Founding.No;
                joinsItselfAt = null;
                asked = default;
            }
        }

        // The log lists a run only until the Akka cluster has removed that run, which can happen before the next tick.
        wasDownedInLog |= now.Decided.Downed.Contains(cluster.Self);
        surroundings = now;
        Reconcile();
    }

    public void OnMembers(IReadOnlyList<ActorClusterMember> now)
    {
        members = now;
        Reconcile();
    }

    /// <summary>Call this about once a second if the node is embedded in an application.</summary>
    /// <returns>Why the node's actors must end; null if they may continue.</returns>
    public string? OnTick(TimeSpan now)
    {
        if (founding == Founding.Waiting && now >= (joinsItselfAt ??= now + FoundingDelay))
        {
            FoundCluster();
        }

        if (wasDownedInLog || members.Contains(new ActorClusterMember(cluster.Self, ActorSystemStatus.Down)))
        {
            return "the other nodes have marked this node as down, and have given up its actors";
        }

        if (IsMember && asked.Seed != surroundings.Decided.Seed && !surroundings.Decided.Seed.IsNone)
        {
            return "the other nodes have begun a new cluster without this node's actors";
        }

        // Check this before updating lastContact. After the process has been suspended, this node may wrongly believe that it still has a
        // leader. Updating lastContact first would then hide the time without contact.
        if (IsMember && now - lastContact >= IsolationTimeout)
        {
            return $"this node had no contact to a majority for {IsolationTimeout.TotalSeconds:0.#} s, "
                + "and other nodes will replace its actors";
        }

        if (surroundings.HasLeader || !IsMember)
        {
            lastContact = now;
        }

        return null;
    }

    private void Reconcile()
    {
        if (!IsMember)
        {
            Join();
            return;
        }

        if (members[0].Run == surroundings.Decided.Seed)
        {
            // If this node's log was behind when it asked to join, the node may have joined a newer Akka cluster than it asked for. The
            // oldest member is the founder, so it shows which Akka cluster the node is really in.
            asked = (surroundings.Decided.Seed, asked.Nodes);
        }

        RepeatJoin();
        foreach (var member in members)
        {
            if (member.Status != ActorSystemStatus.Down && member.Run != cluster.Self && surroundings.Decided.Downed.Contains(member.Run))
            {
                cluster.Down(member.Run);
            }
        }
    }

    // This node must not ask a member of another Akka cluster. That cluster would admit this node, and then wait for it for ever.
    private void RepeatJoin()
    {
        var mayAsk = asked.Seed == surroundings.Decided.Seed && !surroundings.Decided.Downed.Contains(cluster.Self);
        var nodes = surroundings.Peers
            .Where(peer => mayAsk && peer.Status == GossipStatus.Alive && peer.Node != cluster.Self.Node && peer.ActorSeed == asked.Seed)
            .Where(peer => members.Any(member => member.Run.Node == peer.Node))
            .Select(peer => (peer.Name, peer.Node))
            .ToArray();
        if (!nodes.SequenceEqual(askedAgain))
        {
            askedAgain = nodes;
            cluster.RepeatJoin(nodes);
        }
    }

    private void FoundCluster()
    {
        founding = Founding.Done;
        cluster.JoinItself();
    }

    private void Join()
    {
        // Once a node has joined itself, it cannot join another Akka cluster, even if Akka has not yet reported the node as a member.
        var seed = surroundings.Decided.Seed;
        if (seed.IsNone || founding != Founding.No)
        {
            return;
        }

        if (seed == cluster.Self)
        {
            founding = Founding.Waiting;
            asked = (seed, "");
            if (!cluster.HasApplication || earlierSeed.IsNone)
            {
                FoundCluster();
            }

            return;
        }

        var nodes = surroundings.Peers
            .Where(peer =>
                peer.Status == GossipStatus.Alive && peer.Node != cluster.Self.Node && (peer.ActorSeed == seed || peer.Node == seed.Node))
            .Select(peer => (peer.Name, peer.Node))
            .ToArray();
        var names = string.Join(' ', nodes.Select(node => node.Node));
        if (nodes.Length > 0 && asked != (seed, names))
        {
            asked = (seed, names);
            cluster.Join(nodes);
        }
    }
}
