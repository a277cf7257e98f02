using Keva.Raft.Log;

namespace Keva.Raft.Messages;

/// <summary>AppendEntries (§3.5). The entries come directly after the entry <paramref name="Previous"/>.</summary>
internal sealed record AppendEntriesRequest(Term Term, EntryId Previous, EntryBatch Entries, LogIndex CommitIndex)
    : RaftMessage(Term);

/// <summary>
/// A follower accepts an AppendEntries request. Its log matches the leader's up to <paramref name="MatchIndex"/>, and is durable up to that
/// index.
/// </summary>
internal sealed record AppendEntriesAccepted(Term Term, LogIndex MatchIndex) : RaftMessage(Term)
{
    /// <summary>Whether the follower wants to hear at once when these entries are committed.</summary>
    internal bool AwaitsCommit { get; init; }
}

/// <summary>
/// A follower rejects an AppendEntries request, because its log lacks the entry that precedes the new entries.
/// <paramref name="RejectedPrevious"/> is the index of that missing entry. <paramref name="Hint"/> is the last entry that the two logs may
/// share. To find the hint, the follower searches its log backwards for an entry whose index and term do not exceed those of the missing
/// entry. With the hint, the leader can skip a whole term at once (§3.5, fast backtracking). <paramref name="LastIndex"/> is the last index
/// of the follower's log.
/// </summary>
internal sealed record AppendEntriesRejected(Term Term, LogIndex RejectedPrevious, EntryId Hint, LogIndex LastIndex)
    : RaftMessage(Term);

/// <summary>
/// Tells a follower about a higher commit index. The leader sends this message at once if clients of that follower are waiting for the
/// commit. Otherwise the leader waits up to one tick, because the next AppendEntries message may carry the same index. The index is never
/// above the last entry that the receiver is known to have. The message needs no answer. If the receiver already knows this commit index,
/// the message only shows that the leader is alive.
/// </summary>
internal sealed record CommitNotice(Term Term, LogIndex CommitIndex) : RaftMessage(Term);

/// <summary>
/// Prevents followers from campaigning, and tells them the commit index. The answer repeats <paramref name="Round"/>, the number
/// of this round of heartbeats. That lets the leader confirm its leadership before it serves reads (§6.4). A heartbeat contains no entries
/// and is never queued behind messages with entries. With <paramref name="StateHash"/>, the receiver can detect that its state differs from
/// the leader's.
/// </summary>
internal sealed record HeartbeatRequest(Term Term, LogIndex CommitIndex, long Round, StateHashMark StateHash)
    : RaftMessage(Term)
{
    /// <summary>The sender's <see cref="RevisionReading"/>; 0 for none.</summary>
    internal long Reading { get; init; }
}

/// <summary>
/// The answer to a <see cref="HeartbeatRequest"/>. <paramref name="CanPersist"/> is false while the sender's disk accepts no writes: other
/// servers make better leaders. The sender promises not to help any other server become leader for the duration
/// <paramref name="LeaseTime"/>. This period starts when the leader began this round of heartbeats (§6.4.1). Its length depends on the
/// sender's election timeout, so it may differ between servers.
/// </summary>
internal sealed record HeartbeatResponse(
    Term Term, long Round, LogIndex AppliedIndex, StateHashMark StateHash, bool CanPersist, TimeSpan LeaseTime)
    : RaftMessage(Term)
{
    /// <inheritdoc cref="HeartbeatRequest.Reading"/>
    internal long Reading { get; init; }
}

/// <summary>
/// The hash of the state machine directly after it has applied the entry at <paramref name="Index"/>. All servers
/// compute these hashes at the same indexes, so that they can compare them. Index zero means that there is no hash yet.
/// </summary>
internal readonly record struct StateHashMark(LogIndex Index, UInt128 Hash)
{
    public static readonly StateHashMark None = new(LogIndex.Zero, 0);
}
