using Akka.Actor;
using Keva.Journal;
using Keva.Node.Security.Tls;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Node.Contracts.Messages;

/// <summary>Proposals from this node's clients. They are valid for one term only.</summary>
internal sealed record Propose(Term Term, IReadOnlyList<Proposal> Proposals);

/// <summary>
/// Asks for a barrier for this node's proposals that were made for this term and whose ids are at most <paramref name="Last"/>. The barrier
/// is a log index: none of these proposals will appear in the log after that index. The barrier reveals which proposals were lost on their
/// way to the leader. The answer, if there is one, is a <see cref="BarrierSet"/>.
/// </summary>
internal sealed record RequestBarrier(Term Term, ProposalId Last);

/// <summary>Asks for a read index. The answer, if there is one, is a <see cref="ReadConfirmed"/> with the same id.</summary>
internal sealed record RequestReadIndex(long ReadId, bool Lease);

/// <summary>A message for the receiver's Raft group has arrived from another node.</summary>
internal sealed record PeerMessageReceived(NodeId From, RaftMessage Message);

/// <summary>This node is now connected to a peer.</summary>
internal sealed record PeerConnected(NodeId Peer, string SoftwareVersion, int CommandVersion)
{
    /// <summary>Whether the peer accepts and opens plain connections, TLS connections, or both.</summary>
    public TlsMode Tls { get; init; }

    /// <summary>The features that the peer's release supports and earlier releases lack.</summary>
    public NodeAbilities Abilities { get; init; }
}

/// <summary>A connection to a peer has ended. The most recently sent messages may have been lost.</summary>
internal sealed record PeerDisconnected(NodeId Peer);

/// <summary>All of the group's journal writes up to this sequence number are durable.</summary>
internal sealed record WritesPersisted(GroupId Group, long Sequence);

/// <summary>The journal cannot write at the moment. It sends <see cref="JournalResumed"/> when it can write again.</summary>
internal sealed record JournalStalled(StorageProblem Problem);

internal sealed record JournalResumed
{
    public static readonly JournalResumed Instance = new();
}

/// <summary>The state machine has applied all entries up to this index.</summary>
/// <param name="WantedCommands">
/// The version of log commands that the cluster should move to, based on the features that clients have asked for
/// (<see cref="Keva.Store.Commands.CommandVersions"/>).
/// </param>
internal sealed record EntriesApplied(LogIndex Index, StateHashMark LatestMark, int WantedCommands);

/// <summary>A durable checkpoint contains all entries up to this index.</summary>
internal sealed record CheckpointAdvanced(LogIndex Index);

/// <summary>Become a candidate now, because this node was chosen as the first candidate when the cluster was formed.</summary>
internal sealed record Campaign
{
    public static readonly Campaign Instance = new();
}

/// <summary>
/// Give this node's vote and its leadership to other nodes, because this node is about to stop. The answer is
/// <see cref="LeadershipHandedOver"/>.
/// </summary>
internal sealed record PrepareToStop
{
    public static readonly PrepareToStop Instance = new();

    /// <summary>How long the node has for its whole stop.</summary>
    internal TimeSpan TimeLimit { get; init; } = TimeSpan.MaxValue;
}

/// <summary>
/// Tell the leader that this node will stop, so that the leader can give its vote to another member. Repeat the message every few seconds
/// until the node stops. There is no answer.
/// </summary>
internal sealed record AnnounceStop
{
    public static readonly AnnounceStop Instance = new();
}

/// <summary>Takes back an <see cref="AnnounceStop"/>.</summary>
internal sealed record CancelStop
{
    public static readonly CancelStop Instance = new();
}

/// <summary>The handover has ended. Either another node now leads and serves this node's clients, or no node took over in time.</summary>
internal sealed record LeadershipHandedOver
{
    public static readonly LeadershipHandedOver Instance = new();
}

/// <summary>Sent to the gateway: the read may be served once this index is applied.</summary>
internal sealed record ReadConfirmed(long ReadId, LogIndex ReadIndex);

/// <summary>
/// Sent to the gateway: these proposals, which were made for the term <paramref name="ProposedFor"/>, are not in the log and will never be.
/// </summary>
internal sealed record ProposalsRefused(Term ProposedFor, IReadOnlyList<ProposalId> Proposals, ProposalRefusal Reason)
{
    /// <inheritdoc cref="ForwardRefused.Fullest"/>
    internal MemberCapacity? Fullest { get; init; }

    /// <inheritdoc cref="ForwardRefused.QuotaPrefix"/>
    internal string QuotaPrefix { get; init; } = "";
}

/// <summary>
/// Lets the gateway find out which of its proposals were lost. The message covers the proposals for the term <paramref name="ProposedFor"/>
/// whose ids are at most <paramref name="Last"/>. If one of them ever gets into the log, its index is at most <paramref name="Index"/>. So
/// once that index is applied, each of these proposals is either applied or lost.
/// </summary>
internal sealed record BarrierSet(Term ProposedFor, ProposalId Last, LogIndex Index);

/// <summary>Some records have expired. The leader writes an entry that deletes them. Other nodes do nothing.</summary>
internal sealed record EndDueRecords
{
    public static readonly EndDueRecords Instance = new();
}

/// <summary>Sent to the gateway: the leader or the term has changed.</summary>
internal sealed record LeadershipChanged(Leadership Leadership);

/// <summary>
/// Sent to the membership actor at the start and after each change: the Raft configuration, and whether it is committed.
/// </summary>
internal sealed record ConfigurationInForce(ClusterConfiguration Configuration, bool IsCommitted);

/// <summary>Sent to the membership actor: the cluster has removed this node, and the node's own log does not show the removal.</summary>
internal sealed record MembershipHasEnded
{
    public static readonly MembershipHasEnded Instance = new();
}

/// <summary>The nodes to which messages can be sent from now on, and their addresses.</summary>
/// <param name="Actors">For each node, the local actor that sends messages to that node. Nodes that are not members are included.</param>
/// <param name="Addresses">
/// The addresses of the nodes. For a node that is not listed here, the addresses in the Raft configuration apply.
/// </param>
internal sealed record PeersChanged(IReadOnlyDictionary<NodeId, IActorRef> Actors, IReadOnlyDictionary<NodeId, MemberAddresses> Addresses);

/// <summary>The nodes of this cluster known through gossip, including this node. The leader admits new members from among them.</summary>
internal sealed record CandidatesChanged(IReadOnlyList<GossipPeer> Peers);

/// <summary>Ask the leader to change the Raft configuration. The answer is <see cref="ConfigurationChangeEnded"/>.</summary>
internal sealed record ChangeConfiguration(ConfigurationChange Change);

/// <summary>
/// Begin this change now, or never: only if this node leads in the term, and still has the configuration. There is no answer.
/// </summary>
internal sealed record BeginChange(Term Term, ClusterConfiguration From, ConfigurationChange Change);

/// <param name="Refusal">Why the change was refused; <see cref="ConfigurationRefusal.None"/> if it is complete.</param>
/// <param name="Problem">For <see cref="ConfigurationRefusal.Invalid"/>: the reason, for people to read.</param>
internal sealed record ConfigurationChangeEnded(ConfigurationRefusal Refusal, string Problem);

/// <summary>Transfer leadership. The answer is <see cref="TransferBegun"/>.</summary>
/// <param name="Target">The new leader; none for the member whose log is most complete.</param>
internal sealed record TransferLeadership(NodeId Target);

/// <param name="IsUnderWay">False if there is no leader, or no other node that could lead.</param>
internal sealed record TransferBegun(bool IsUnderWay);

/// <summary>Asks for a copy of the log. The answer is a <see cref="Keva.Raft.Driver.RecoveredLog"/>.</summary>
internal sealed record CopyLog
{
    public static readonly CopyLog Instance = new();
}
