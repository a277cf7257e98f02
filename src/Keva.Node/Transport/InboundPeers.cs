using System.Collections.Frozen;
using System.Net;
using Akka.Actor;
using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Health.Fitness;
using Keva.Node.Security.Admission;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Transport;

/// <summary>
/// Handles connections from other nodes, on the network layer's threads. Decides which peers to accept, and passes messages on to the
/// actors that handle them. This class keeps its state in a few immutable objects, and updates the state by replacing these objects.
/// </summary>
/// <param name="revisions">Gets the readings of other nodes. They pass no mailbox, because any delay makes them less exact.</param>
/// <param name="fitness">Sees the messages of all groups, because they share their links.</param>
/// <param name="admission">
/// Learns this node's cluster and its members, because members may call from any address. Null if the network has no addresses.
/// </param>
internal sealed class InboundPeers(
    ILogger logger, TimeProvider clock, RevisionClock revisions, NodeFitness fitness, AddressAdmission? admission) : IInboundPeers
{
    private const string StillLoading = "this node is still loading its data";

    private readonly RejectionLog rejections = new(logger, clock);
    private long rejected;
    private volatile PeerHello? greeting;
    private volatile KnownPeers known = new(Configuration: null, FrozenDictionary<NodeId, string>.Empty);
    private volatile IActorRef membership = ActorRefs.Nobody;
    private volatile IActorRef requests = ActorRefs.Nobody;
    private volatile IActorRef answers = ActorRefs.Nobody;
    private volatile FrozenDictionary<GroupId, IActorRef> groups = FrozenDictionary<GroupId, IActorRef>.Empty;

    /// <summary>The number of refused peers, and of connections that were closed because of unreadable input.</summary>
    public long Rejected => Interlocked.Read(ref rejected);

    /// <summary>
    /// From now on, this node answers each peer's greeting with its own, and passes the peer's greeting on to the membership
    /// actor.
    /// </summary>
    public void Open(PeerHello own, IActorRef membershipActor)
    {
        admission?.Members.SetCluster(own.Cluster);
        membership = membershipActor;
        greeting = own;
    }

    /// <summary>
    /// Updates what the node knows about its cluster: the Raft configuration (null if there is none), and the nodes to which this node is
    /// connected.
    /// </summary>
    public void Know(ClusterConfiguration? configuration, IEnumerable<PeerHello> connected)
    {
        admission?.SetConfiguration(configuration ?? ClusterConfiguration.Empty);
        known = new KnownPeers(configuration, connected.ToFrozenDictionary(peer => peer.Node, peer => peer.PeerAddress));
    }

    /// <summary>
    /// If the peer's release is too old to read the cluster's log, returns the reason why this node must send it nothing. Otherwise returns
    /// null. Can be called from any thread.
    /// </summary>
    public string? WhyTooOld(PeerHello remote) => HelloPolicy.WhyTooOld(known.Configuration, remote);

    /// <summary>From now on, messages for this Raft group go to the given actor. Only the membership actor calls this.</summary>
    public void Serve(GroupId group, IActorRef consensus) =>
        groups = groups.Where(served => served.Key != group).Append(KeyValuePair.Create(group, consensus)).ToFrozenDictionary();

    /// <summary>Drops the messages for a consensus actor that has stopped. Only the membership actor calls this.</summary>
    internal void Unregister(IActorRef consensus) => groups = groups.Where(served => !served.Value.Equals(consensus)).ToFrozenDictionary();

    /// <summary>From now on, forwarded requests and their answers go to these actors. Raft never sees them.</summary>
    internal void Route(IActorRef requestsTo, IActorRef answersTo)
    {
        requests = requestsTo;
        answers = answersTo;
    }

    public string? Accept(PeerHello remote, out PeerHello answer)
    {
        if (greeting is not { } own)
        {
            answer = remote;
            return StillLoading;
        }

        answer = own;
        var (configuration, connected) = known;
        var refusal = HelloPolicy.WhyRefused(own, configuration, connected.GetValueOrDefault, remote);
        if (refusal is null)
        {
            membership.Tell(new GreetingReceived(remote), ActorRefs.NoSender);
        }

        ReportIfClaim(remote, remote.PeerAddress, isAdmitted: true);
        return refusal;
    }

    /// <summary>This node has refused a caller whose address it does not admit.</summary>
    internal void OnStranger(PeerHello remote, IPAddress address) => ReportIfClaim(remote, address.ToString(), isAdmitted: false);

    public void OnMessage(NodeId from, GroupId group, RaftMessage message)
    {
        if (fitness.TryHandle(from, message))
        {
            return;
        }

        if (ReadingOf(message) is > 0 and var reading)
        {
            revisions.AdvanceTo(reading);
        }
        else if (message is ForwardProposals forwarded)
        {
            revisions.OrderWritesAfter(forwarded.After);
        }

        if (message is ClientRequest request)
        {
            requests.Tell(new RequestReceived(from, group, request), ActorRefs.NoSender);
        }
        else if (message is ClientAnswer answer)
        {
            answers.Tell(new AnswerReceived(from, group, answer), ActorRefs.NoSender);
        }
        else if (message is not RevisionReading && groups.TryGetValue(group, out var consensus))
        {
            consensus.Tell(new PeerMessageReceived(from, message), ActorRefs.NoSender);
        }

        // All other messages are dropped: their senders repeat them until the group has started on this node.
    }

    public void OnRejected(string remoteEndPoint, string reason)
    {
        // Nodes do not all start at the same moment. A node that connects too early retries, so there is no need to log or count this
        // refusal.
        if (reason != StillLoading)
        {
            Interlocked.Increment(ref rejected);
            rejections.Add(remoteEndPoint, reason);
        }
    }

    private void ReportIfClaim(PeerHello remote, string address, bool isAdmitted)
    {
        if (greeting is { } own && !remote.Cluster.IsNone && remote.Cluster != own.Cluster)
        {
            membership.Tell(new ClaimReceived(remote, address, isAdmitted), ActorRefs.NoSender);
        }
    }

    private static long ReadingOf(RaftMessage message) => message switch
    {
        RevisionReading reading => reading.Revision,
        HeartbeatRequest heartbeat => heartbeat.Reading,
        HeartbeatResponse heartbeat => heartbeat.Reading,
        _ => 0,
    };

    private sealed record KnownPeers(ClusterConfiguration? Configuration, FrozenDictionary<NodeId, string> Connected);
}
