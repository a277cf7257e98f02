using Keva.Store.Commands;
using Keva.Store.Idempotency;
using Keva.Store.Ranges;
using Keva.Store.Rounds;

namespace Keva.Store;

/// <summary>What a command did. Every replica gets the same result.</summary>
/// <param name="Origin">Identifies the proposal, so that the node that proposed the command can pass the result to its client.</param>
/// <param name="Revision">The revision of the store after the command.</param>
/// <param name="Existed">Whether the key had a value before.</param>
/// <param name="Previous">For a delete, the value that it removed; otherwise empty.</param>
internal readonly record struct ApplyResult(
    ProposalOrigin Origin,
    CommandKind Kind,
    long Revision,
    bool Existed,
    ReadOnlyMemory<byte> Previous)
{
    /// <summary>What a transaction did; null for any other command.</summary>
    public TransactionResult? Transaction { get; init; }

    /// <summary>Whether the command did nothing, because its key is in a space (a key prefix with its own Raft group).</summary>
    public bool IsElsewhere { get; init; }

    /// <summary>Only with <see cref="IsElsewhere"/>: the key is in this group, but a round holds it.</summary>
    internal bool IsHeld { get; init; }

    /// <summary>
    /// The timestamp that the leader wrote into the command, in milliseconds since 1970; 0 if the command has no timestamp.
    /// </summary>
    public long Time { get; init; }
}

/// <summary>What a <see cref="Commands.Transaction"/> did.</summary>
/// <param name="Succeeded">Whether all conditions held.</param>
/// <param name="Steps">
/// One record for each step that ran: the record that the step read, wrote or removed. <see cref="KeyValueRecord.IsNone"/> is true if the
/// key did not exist, or if the step deleted a prefix.
/// </param>
/// <param name="Deleted">How many keys the transaction removed.</param>
public sealed record TransactionResult(bool Succeeded, IReadOnlyList<KeyValueRecord> Steps, int Deleted)
{
    /// <summary>Why the store refused the transaction. A refused transaction has no effect, whether or not its conditions held.</summary>
    public TransactionRefusal Refusal { get; init; }

    /// <summary>
    /// True if this is the result of a retried transaction, and the values of the original result are missing. That happens if the values
    /// were too large for the store to keep for retries.
    /// </summary>
    public bool LacksValues { get; init; }

    /// <summary>Whether the transaction changed something and so increased the store's revision.</summary>
    internal bool HasChanged { get; init; }

    /// <summary>
    /// For a transaction that only reads: when each record expires, by this node's clock. The records themselves have their deadlines by
    /// the leader's clock. Null if no record expires.
    /// </summary>
    internal IReadOnlyList<DateTimeOffset?>? EndsAt { get; init; }

    /// <summary>The result of a <see cref="RangeTransaction"/>; null for any other transaction.</summary>
    internal RangeResult? Ranges { get; init; }

    /// <summary>For <see cref="RoundCommand.Decide"/>: the result of each transaction, in order.</summary>
    internal IReadOnlyList<DecidedTransaction>? Decided { get; init; }

    /// <summary>For <see cref="RoundCommand.Resolve"/>: the aborted hold, if a recovery may have lost its decision.</summary>
    internal Hold? InDoubt { get; init; }

    internal static TransactionResult Done { get; } = new(true, [], 0);

    internal static TransactionResult Refused(TransactionRefusal reason) => new(false, [], 0) { Refusal = reason };
}

/// <summary>Why the store refuses a transaction.</summary>
public enum TransactionRefusal
{
    None,

    /// <summary>The session does not exist, or has ended.</summary>
    NoSession,
    TooManySessions,

    /// <summary>
    /// The session has reached the combined limit for its keys and its places in lock queues (<see cref="StoreLimits.MostOfSession"/>).
    /// </summary>
    TooManyOfSession,

    /// <summary>
    /// The store already keeps too many results of earlier transactions that had an idempotency key (<see cref="KeptAnswers.Most"/>).
    /// </summary>
    TooManyAnswers,

    /// <summary>A different transaction has used the same idempotency key.</summary>
    AnswerOfAnother,

    /// <summary>A key of the transaction belongs to a space (a key prefix with its own Raft group).</summary>
    Elsewhere,

    /// <summary>The new space would contain another space, or be contained in another space.</summary>
    SpaceOverlaps,

    /// <summary>Keys with the prefix of the new space already exist.</summary>
    SpaceHasKeys,

    /// <summary>An increment has met a value that is not a 64-bit integer in decimal digits.</summary>
    NotAnInteger,

    /// <summary>The result of an increment would not fit in a 64-bit integer.</summary>
    Overflow,

    /// <summary>The request was made for another distribution of keys among the Raft groups.</summary>
    LayoutChanged,

    /// <summary>The keys of the transaction are not together in one Raft group.</summary>
    NotTogether,

    /// <summary>A key that should move to another Raft group belongs to a session.</summary>
    KeyOfSession,

    /// <summary>A transaction over several Raft groups holds one of the keys, or the request must become such a transaction.</summary>
    Held,
}
