using Keva.Store.Commands;

namespace Keva.Store.Rounds;

/// <summary>
/// What a <see cref="StepKind.Round"/> does. A round is a two-phase commit of a batch of transactions. Group 0 decides, and the spaces and
/// parts are the participants. Any of these commands may be repeated or delayed.
/// </summary>
internal closed record RoundCommand
{
    /// <summary>Returns null if the transaction is another command, or is malformed.</summary>
    public static RoundCommand? In(Transaction transaction) =>
        transaction.Then is [{ Kind: StepKind.Round } step] ? RoundCodec.Decode(step.Value) : null;

    public Transaction ToTransaction() => Transaction.Of(new TransactionStep(StepKind.Round, SystemKeys.Rounds, RoundCodec.Encode(this)));

    /// <summary>In a participant: holds the keys of the shares, as far as the group serves them, and returns a vote.</summary>
    /// <param name="MaxBytes">If the vote would be larger, the group holds nothing.</param>
    /// <param name="Shares">The transactions, without the keys of other groups.</param>
    public sealed record Prepare(long Round, int MaxBytes, IReadOnlyList<Transaction> Shares) : RoundCommand
    {
        /// <summary>Null if the vote was too large.</summary>
        public static Vote? VoteIn(TransactionResult result) =>
            result.Steps is [{ IsNone: false } record] ? RoundCodec.DecodeVote(record.Value) : null;

        /// <summary>The result has no field for the size of the vote, so the count of deleted keys carries it.</summary>
        public static int VoteBytesIn(TransactionResult result) => result.Deleted;
    }

    /// <summary>In group 0: runs the transactions, stores a <see cref="Decision"/> for each voter, and opens the next round.</summary>
    /// <param name="MaxBytes">Bounds the idempotency records in the decisions.</param>
    public sealed record Decide(long Round, int MaxBytes, IReadOnlyList<GroupVote> Votes, IReadOnlyList<Transaction> Transactions)
        : RoundCommand
    {
        /// <summary>These sessions end, unless they were renewed meanwhile.</summary>
        public IReadOnlyList<UInt128> Expired { get; init; } = [];

        /// <summary>The names of the groups without which a session may end.</summary>
        public IReadOnlyList<string> Silent { get; init; } = [];
    }

    /// <summary>In group 0: ends all rounds up to this one. A round that is decided stays decided.</summary>
    public sealed record Abort(long Round) : RoundCommand;

    /// <summary>In a participant: ends the hold of a past round. It commits if the decision is for that hold, or else aborts.</summary>
    /// <param name="Decision">The last decision for this group, from the same state of group 0 as the counter.</param>
    public sealed record Resolve(RoundCounter Counter, Decision? Decision) : RoundCommand;

    /// <summary>In any group: deletes the keys of sessions that have ended without this group.</summary>
    public sealed record Sweep(IReadOnlyList<UInt128> Sessions) : RoundCommand;
}

/// <param name="Open">The only round that group 0 can still decide.</param>
/// <param name="RecoveredAt">The first round after the last recovery. Group 0 may have lost the decisions of earlier rounds.</param>
internal readonly record struct RoundCounter(long Open, long RecoveredAt);

/// <summary>All that group 0 must know about a participant to run the transactions of a round.</summary>
/// <param name="Records">The records of the named keys. A value is left out unless a transaction tests or returns it.</param>
/// <param name="Counts">The number of keys of each held prefix, and of each session that may get a key.</param>
/// <param name="TakesAnswers">Whether the group has capacity for more idempotency records.</param>
internal sealed record Vote(Hold Hold, IReadOnlyList<KeyValueRecord> Records, IReadOnlyList<KeyCount> Counts, bool TakesAnswers)
{
    /// <summary>Without <see cref="TakesAnswers"/>: the idempotency keys whose owners may still use the group's reserve.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> InReserve { get; init; } = [];

    public bool TakesAnswerOf(ReadOnlyMemory<byte> idempotencyKey) =>
        TakesAnswers || InReserve.Any(key => key.Span.SequenceEqual(idempotencyKey.Span));
}

/// <param name="Key">A prefix, or the key of a session's record.</param>
internal readonly record struct KeyCount(ReadOnlyMemory<byte> Key, int Count);

/// <param name="Group">A number and not a name, so that the vote does not count for a group that was rebuilt since.</param>
internal readonly record struct GroupVote(uint Group, Vote Vote);

/// <summary>What one participant must do for a round.</summary>
/// <param name="PreparedAt">The revision of the hold. It tells the hold from a later one that a late copy of the request has made.</param>
/// <param name="Revision">The round's last revision. The group continues above it, even if its keys were only read.</param>
internal sealed record Decision(long PreparedAt, long Revision, IReadOnlyList<Commit> Commits);

/// <summary>One transaction's writes in one participant.</summary>
/// <param name="Writes">The steps, without conditions.</param>
/// <param name="Answer">The idempotency record; none unless this group keeps it.</param>
internal sealed record Commit(long Revision, Transaction Writes, KeyValueRecord Answer);

/// <summary>The answer to one transaction of a round.</summary>
internal readonly record struct DecidedTransaction(long Revision, TransactionResult Result);
