namespace Keva.Raft.Messages;

/// <summary>
/// Identifies a proposal. <paramref name="Session"/> is a random number that a server gets each time it starts, and
/// <paramref name="Sequence"/> numbers the proposals since that start. No two proposals have the same id.
/// </summary>
internal readonly record struct ProposalId(ulong Session, ulong Sequence);

/// <summary>A command that a client wants in the log. Raft does not look at the payload.</summary>
internal sealed record Proposal(ProposalId Id, ReadOnlyMemory<byte> Payload)
{
    /// <summary>Whether a leader takes the proposal even if its disk is full, because users need such commands to free space.</summary>
    internal bool MayUseReserve { get; init; }

    /// <summary>
    /// Whether the other proposals of the batch depend on this one. If the leader refuses the preface, it refuses all proposals. If it
    /// refuses all other proposals, it drops the preface.
    /// </summary>
    internal bool IsPreface { get; init; }
}

/// <summary>
/// A follower forwards its clients' proposals to the leader. The receiver accepts them only if it is the leader in this message's
/// <see cref="RaftMessage.Term"/>. So once the sender has applied an entry of a later term, it knows that any of these proposals that it
/// has not applied yet will never be applied.
/// </summary>
internal sealed record ForwardProposals(Term Term, IReadOnlyList<Proposal> Proposals) : RaftMessage(Term)
{
    /// <summary>The writes must get a higher revision than this one; 0 for any. Consensus does not depend on it.</summary>
    internal long After { get; init; }
}

/// <summary>Why a proposal was not put into the log. Each of these refusals guarantees that the proposal had no effect.</summary>
internal enum ProposalRefusal : byte
{
    /// <summary>The server is not the leader of the term for which the proposal was made.</summary>
    NotLeader = 1,

    /// <summary>The entries that are waiting to be committed or applied already take up too many bytes.</summary>
    Busy = 2,

    /// <summary>The leader's disk accepts no writes.</summary>
    DiskFull = 3,

    /// <summary>The leader is handing over its leadership, or it is stopping.</summary>
    Stopping = 4,

    /// <summary>The proposal would add data, and a voter has reached its limit on data.</summary>
    StoreFull = 5,
}

/// <summary>
/// The leader has refused forwarded proposals. <paramref name="ProposedFor"/> is the term for which the proposals were made, so that the
/// forwarding server does not mistake a late refusal for the answer to a later attempt.
/// </summary>
internal sealed record ForwardRefused(Term Term, Term ProposedFor, IReadOnlyList<ProposalId> Proposals, ProposalRefusal Reason)
    : RaftMessage(Term)
{
    /// <summary>For <see cref="ProposalRefusal.StoreFull"/>: the voter that has the least free capacity.</summary>
    internal MemberCapacity? Fullest { get; init; }

    /// <summary>The prefix whose quota <see cref="Fullest"/> describes; empty if it describes the whole store.</summary>
    internal string QuotaPrefix { get; init; } = "";
}

/// <summary>
/// A follower sends this message if it has waited a while for the outcome of its forwarded proposals and suspects that they were lost.
/// After receiving this message, the leader drops the proposal <paramref name="Last"/> and all earlier proposals with the same
/// <see cref="ProposalId.Session"/>, if they still arrive.
/// </summary>
internal sealed record ForwardBarrier(Term Term, ProposalId Last) : RaftMessage(Term);

/// <summary>
/// The answer to a <see cref="ForwardBarrier"/>. Neither the proposal <paramref name="Last"/> nor any earlier proposal of the same process
/// can have a log index above <paramref name="Index"/>. So once the follower has applied the log up to that index, it knows which of the
/// proposals are lost: those that it has not applied.
/// </summary>
internal sealed record ForwardBarrierSet(Term Term, ProposalId Last, LogIndex Index) : RaftMessage(Term);

/// <summary>A follower asks the leader for a read index, so that the follower can serve its clients' reads (§6.4).</summary>
internal sealed record ReadIndexRequest(Term Term, long ReadId) : RaftMessage(Term);

/// <summary>
/// The answer to a <see cref="ReadIndexRequest"/>. Once the follower has applied the log up to <paramref name="ReadIndex"/>, it may answer
/// the client reads for which it sent the request <paramref name="ReadId"/>. If <paramref name="Confirmed"/> is false, the answering server
/// is not the leader or could not prove that it is.
/// </summary>
internal sealed record ReadIndexResponse(Term Term, long ReadId, LogIndex ReadIndex, bool Confirmed) : RaftMessage(Term);
