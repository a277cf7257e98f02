using Keva.Raft.History;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>
/// The driver's interfaces to the outside world. No method waits for a result. Instead, the driver's owner passes each result to the
/// driver. The documentation of each port method names the driver method that the owner must call with the result.
/// </summary>
internal sealed record RaftPorts(
    IJournalPort Journal,
    IPeerPort Peers,
    IStateMachinePort StateMachine,
    ISnapshotPort Snapshots,
    IClientPort Clients,
    IMembershipPort? Membership = null);

internal interface IJournalPort
{
    /// <summary>
    /// Makes the write durable after all earlier ones. Then call <see cref="RaftDriver.OnPersisted"/>. If the disk has
    /// no space, call <see cref="RaftDriver.OnJournalStalled"/>, and <see cref="RaftDriver.OnJournalResumed"/> once the
    /// writes succeed again.
    /// </summary>
    void Write(JournalWrite write);

    /// <summary>
    /// Allows the journal to delete all entries up to <paramref name="through"/>, because a checkpoint contains their
    /// effects.
    /// </summary>
    void Trim(GroupId group, EntryId through, ClusterConfiguration configuration);
}

internal interface IPeerPort
{
    /// <summary>Sends the message if possible. A message may be lost, but must never arrive twice.</summary>
    void Send(NodeId to, GroupId group, RaftMessage message);
}

internal interface IStateMachinePort
{
    /// <summary>
    /// Applies entries to the state machine. They directly follow the entries of the previous call. Then call
    /// <see cref="RaftDriver.OnApplied"/>.
    /// </summary>
    void Apply(EntryBatch entries);
}

/// <summary>Reads and writes snapshots, which are made from checkpoints. The driver decides which chunk is sent to which server.</summary>
internal interface ISnapshotPort
{
    /// <summary>
    /// Opens a consistent view of the state for <paramref name="peer"/>, and closes any earlier view for the same peer. Then call
    /// <see cref="RaftDriver.OnSnapshotOpened"/> or <see cref="RaftDriver.OnSnapshotFailed"/>.
    /// </summary>
    void Open(NodeId peer);

    /// <summary>Reads the next chunk, or an earlier one again. Then call <see cref="RaftDriver.OnSnapshotChunkRead"/>.</summary>
    void ReadChunk(NodeId peer, long chunkNumber);

    void Close(NodeId peer);

    /// <summary>Begins to receive a snapshot, and discards any chunks of an earlier snapshot.</summary>
    void BeginReceive(SnapshotDescription snapshot);

    /// <summary>Discards the received chunks. The driver never calls this while a chunk is being written, and expects no result.</summary>
    void GiveUpReceive();

    /// <summary>
    /// Stores one chunk; chunks arrive in order. Then call <see cref="RaftDriver.OnSnapshotChunkWritten"/> or
    /// <see cref="RaftDriver.OnSnapshotReceiveFailed"/>.
    /// </summary>
    void WriteChunk(long chunkNumber, ReadOnlyMemory<byte> data);

    /// <summary>
    /// Called once all chunks are stored. Durably replaces the state with the snapshot. Then call
    /// <see cref="RaftDriver.OnSnapshotInstalled"/>. If the installation fails and leaves the old state in place, call
    /// <see cref="RaftDriver.OnSnapshotReceiveFailed"/>.
    /// </summary>
    void Install(SnapshotDescription snapshot);
}

internal interface IClientPort
{
    /// <summary>
    /// Reports that a leader has confirmed a read. Once the state machine has applied the log up to the read index, this server may answer
    /// the client requests that are waiting for this read id.
    /// </summary>
    void ReadConfirmed(ConfirmedRead read);

    /// <summary>
    /// This server's clients made these proposals for the term <paramref name="proposedFor"/>. The proposals were refused: they are not in
    /// the log and never will be.
    /// </summary>
    void ProposalsRefused(Term proposedFor, IReadOnlyList<ProposalId> proposals, ProposalRefusal reason);

    /// <summary>
    /// The leader has answered <see cref="RaftDriver.RequestBarrier"/>. The answer covers the proposals up to <paramref name="last"/> that
    /// this server's clients made for the term <paramref name="proposedFor"/>. None of these proposals can have a log index above
    /// <paramref name="index"/>. So if a proposal has not been applied by the time the log is applied up to that index, the proposal is
    /// lost.
    /// </summary>
    void BarrierSet(Term proposedFor, ProposalId last, LogIndex index);

    /// <summary>The leader or the term has changed.</summary>
    void LeadershipChanged(Leadership leadership);
}

/// <summary>Describes a snapshot: the last entry that it contains, and the configuration at that entry.</summary>
internal sealed record SnapshotDescription(EntryId LastEntry, ClusterConfiguration Configuration)
{
    /// <summary>For a received snapshot: the terms of its history, as far as the leader has named them.</summary>
    internal TermHistory Terms { get; init; } = TermHistory.Empty;

    /// <summary>Whether the received snapshot replaces committed entries that may belong to another history.</summary>
    internal bool ReplacesUncheckedHistory { get; init; }
}

/// <summary>The leader of a term, as far as this server knows; <see cref="NodeId.None"/> if it does not know one.</summary>
internal readonly record struct Leadership(Term Term, NodeId Leader);

/// <summary>Receives reports about changes of the Raft configuration.</summary>
internal interface IMembershipPort
{
    /// <summary>
    /// A new Raft configuration has taken effect, or the current one was committed. Also called when the driver starts. A configuration
    /// that is not committed may still be undone.
    /// </summary>
    void ConfigurationChanged(ClusterConfiguration configuration, bool isCommitted);

    /// <summary>
    /// Called when a leader says that this server is no longer a member. Not called if this server's log contains a configuration that is
    /// newer than the leader's last committed entry.
    /// </summary>
    void MembershipEnded();

    /// <summary>
    /// Called when a requested change is complete (the refusal is then <see cref="ConfigurationRefusal.None"/>), or when this server has
    /// given up on the change.
    /// </summary>
    /// <param name="requestId">The number of the request.</param>
    /// <param name="refusal">
    /// <see cref="ConfigurationRefusal.TimedOut"/> if the change may still take effect. After any other refusal, it never does.
    /// </param>
    /// <param name="problem">An error message if the refusal is <see cref="ConfigurationRefusal.Invalid"/>.</param>
    void ChangeEnded(long requestId, ConfigurationRefusal refusal, string problem);
}
