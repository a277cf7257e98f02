using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Node.Group.Consensus;

/// <summary>The actors that the consensus actor works with.</summary>
/// <param name="Membership">The actor that connects to the other nodes. The consensus reports the members to it.</param>
internal sealed record RaftCollaborators(IActorRef Journal, IActorRef Store, IActorRef Snapshots, IActorRef Gateway, IActorRef Membership);

/// <summary>Turns the driver's requests into messages to the actors that carry them out.</summary>
internal sealed class RaftActorPorts(
    RaftCollaborators actors, IActorRef self, RaftLog log, Action<long, ConfigurationRefusal, string> changeEnded)
    : IJournalPort, IPeerPort, IStateMachinePort, ISnapshotPort, IClientPort, IMembershipPort
{
    /// <summary>For each node that can be reached, the actor that sends messages to it.</summary>
    public IReadOnlyDictionary<NodeId, IActorRef> Peers { get; set; } = new Dictionary<NodeId, IActorRef>();

    /// <summary>Called for each outgoing message. It adds the reading of the revision clock to heartbeats and forwarded writes.</summary>
    public required Func<RaftMessage, RaftMessage> Complete { get; init; }

    public RaftPorts AsPorts() => new(this, this, this, this, this, this);

    public void Write(JournalWrite write) => actors.Journal.Tell(new PersistWrite(write), self);

    public void Trim(GroupId group, EntryId through, ClusterConfiguration configuration) =>
        actors.Journal.Tell(new TrimJournal(group, through, configuration), self);

    public void Send(NodeId to, GroupId group, RaftMessage message)
    {
        if (Peers.TryGetValue(to, out var peer))
        {
            peer.Tell(new SendToPeer(to, group, Complete(message)), self);
        }
    }

    public void Apply(EntryBatch entries) => actors.Store.Tell(new ApplyEntries(entries) { Terms = log.Terms }, self);

    public void Publish(ViewPublished view) => actors.Gateway.Tell(view, self);

    public void ReportLeader(Leadership leadership) => actors.Membership.Tell(new LeadershipChanged(leadership), self);

    public void AskStore(object request) => actors.Store.Tell(request, self);

    public void NotifyClients(ForwardRefused refusal) =>
        actors.Gateway.Tell(
            new ProposalsRefused(refusal.ProposedFor, refusal.Proposals, refusal.Reason)
            {
                Fullest = refusal.Fullest,
                QuotaPrefix = refusal.QuotaPrefix,
            }, self);

    public void Open(NodeId peer) => actors.Snapshots.Tell(new OpenSnapshot(peer), self);

    public void ReadChunk(NodeId peer, long chunkNumber) => actors.Snapshots.Tell(new ReadSnapshotChunk(peer, chunkNumber), self);

    public void Close(NodeId peer) => actors.Snapshots.Tell(new CloseSnapshot(peer), self);

    public void BeginReceive(SnapshotDescription snapshot) => actors.Snapshots.Tell(new BeginSnapshotReceive(snapshot), self);

    public void GiveUpReceive() => actors.Snapshots.Tell(GiveUpSnapshotReceive.Instance, self);

    public void WriteChunk(long chunkNumber, ReadOnlyMemory<byte> data) =>
        actors.Snapshots.Tell(new WriteSnapshotChunk(chunkNumber, data), self);

    public void Install(SnapshotDescription snapshot) => actors.Snapshots.Tell(new InstallSnapshot(snapshot), self);

    void IClientPort.ReadConfirmed(ConfirmedRead read) => actors.Gateway.Tell(new ReadConfirmed(read.ReadId, read.ReadIndex), self);

    void IClientPort.ProposalsRefused(Term proposedFor, IReadOnlyList<ProposalId> proposals, ProposalRefusal reason) =>
        actors.Gateway.Tell(new ProposalsRefused(proposedFor, proposals, reason), self);

    void IClientPort.BarrierSet(Term proposedFor, ProposalId last, LogIndex index) =>
        actors.Gateway.Tell(new BarrierSet(proposedFor, last, index), self);

    void IClientPort.LeadershipChanged(Leadership leadership) => actors.Gateway.Tell(new LeadershipChanged(leadership), self);

    void IMembershipPort.ConfigurationChanged(ClusterConfiguration configuration, bool isCommitted) =>
        actors.Membership.Tell(new ConfigurationInForce(configuration, isCommitted), self);

    void IMembershipPort.MembershipEnded() => actors.Membership.Tell(MembershipHasEnded.Instance, self);

    void IMembershipPort.ChangeEnded(long requestId, ConfigurationRefusal refusal, string problem) =>
        changeEnded(requestId, refusal, problem);
}
