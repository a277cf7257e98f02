using Keva.Raft.History;

namespace Keva.Raft.Messages;

/// <summary>Why a server takes no further part in its group. Raft assumes that none of these cases ever happens.</summary>
internal enum QuarantineReason : byte
{
    /// <summary>The server lacks entries that it has acknowledged, so it may have forgotten votes, too.</summary>
    OldDirectory = 1,

    /// <summary>The server has committed entries that a leader lacks, or entries from another leader of the same term.</summary>
    HistoryDiffers = 2,

    /// <summary>The server's state differs from the states of a majority at the same index.</summary>
    StateDiffers = 3,
}

/// <summary>A follower asks its leader whether their histories fit together.</summary>
/// <param name="Number">The answer repeats this number. No earlier process of the follower has used it.</param>
/// <param name="Committed">The last entry that the follower knows to be committed.</param>
/// <param name="DisputedHash">An index at which the follower's state hash differs from the leader's; zero for none.</param>
internal sealed record HistoryProbe(Term Term, long Number, EntryId Committed, LogIndex DisputedHash) : RaftMessage(Term);

/// <summary>The answer to a <see cref="HistoryProbe"/>.</summary>
/// <param name="Acknowledged">The last entry that the follower has acknowledged. Its term is zero if the leader has forgotten it.</param>
/// <param name="LacksCommitted">Whether the leader's history certainly lacks the follower's committed entry.</param>
/// <param name="IsHashConfirmed">Whether a majority has the leader's state hash at the disputed index, or at a later index.</param>
/// <param name="IsEstablished">Whether a quorum has followed the leader since its election.</param>
internal sealed record HistoryAnswer(
    Term Term, long Number, EntryId Acknowledged, bool LacksCommitted, bool IsHashConfirmed, bool IsEstablished) : RaftMessage(Term)
{
    /// <summary>The leader's recent terms.</summary>
    public TermHistory Terms { get; init; } = TermHistory.Empty;
}

/// <summary>A node tells the other nodes why it is silent. Consensus does not use the message.</summary>
internal sealed record QuarantineNotice(QuarantineReason Reason) : RaftMessage(Term.Zero);
