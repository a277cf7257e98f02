using Keva.Store.Idempotency;

namespace Keva.Store.Commands;

/// <summary>
/// The kind of a command. The numbers are part of the format of the log. Zero is never used. Each later command version adds a kind of
/// transaction with the next free number. Those kinds need no name in this enum (<see cref="CommandVersions.TransactionOf"/>).
/// </summary>
internal enum CommandKind : byte
{
    /// <inheritdoc cref="SetCommand"/>
    Set = 1,

    /// <inheritdoc cref="DeleteCommand"/>
    Delete = 2,

    /// <inheritdoc cref="Transaction"/>
    Transaction = 3,

    /// <summary>
    /// A <see cref="Commands.Transaction"/> that uses a time to live, a session, a lock queue or an idempotency key.
    /// <see cref="CommandKind.Transaction"/>, the oldest kind of transaction, has no fields for these.
    /// </summary>
    TimedTransaction = 4,

    /// <inheritdoc cref="EndDueCommand"/>
    EndDue = 5,

    /// <summary>
    /// A <see cref="Commands.Transaction"/> that reads or changes access tokens (<see cref="SystemKeys.Token"/>). It has a kind of its own,
    /// so that a cluster can use tokens only when all its members are able to check tokens.
    /// </summary>
    TokenTransaction = 6,

    /// <summary>
    /// A <see cref="Commands.Transaction"/> with an idempotency key. The store keeps the result for retries, but leaves out the values that
    /// are not sent to the client (<see cref="KeptAnswers"/>).
    /// </summary>
    RepeatableTransaction = 7,

    /// <summary>
    /// A <see cref="Commands.Transaction"/> that changes the table of spaces (key prefixes with their own Raft groups). Older releases
    /// would keep a space's keys in the main Raft group. So a cluster cannot create spaces while a member runs such a release.
    /// </summary>
    SpaceTransaction = 8,
}

internal static class CommandKinds
{
    /// <inheritdoc cref="Ranges.RangeTransaction"/>
    public const CommandKind RangeTransaction = (CommandKind)11;

    /// <summary>A <see cref="Ranges.RangeTransaction"/> with a condition on an interval of keys. It needs command version 11.</summary>
    public const CommandKind RangeComparison = (CommandKind)13;

    /// <inheritdoc cref="AdvanceCommand"/>
    public const CommandKind Advance = (CommandKind)14;

    public static bool IsRangeTransaction(this CommandKind kind) => kind is RangeTransaction or RangeComparison;

    /// <summary>
    /// Whether the command is a <see cref="Transaction"/>. For all kinds after <see cref="CommandKind.Transaction"/>, the body begins with
    /// a timestamp.
    /// </summary>
    public static bool IsTransaction(this CommandKind kind) =>
        kind is >= CommandKind.Transaction and not (CommandKind.EndDue or Advance) && !kind.IsRangeTransaction();

    /// <summary>Whether this release can read commands of this kind.</summary>
    public static bool IsKnown(this CommandKind kind) =>
        kind >= CommandKind.Set && CommandVersions.Of(kind) <= CommandVersions.Latest;

    /// <summary>
    /// Whether the result that the store keeps for retries leaves out the values that are not sent to the client
    /// (<see cref="Transaction.IsKeptInBrief"/>). This is false for a <see cref="CommandKind.SpaceTransaction"/> and must stay false. Kept
    /// results are part of the state hash, so all releases must keep exactly the same bytes.
    /// </summary>
    public static bool IsKeptInBrief(this CommandKind kind) =>
        kind is >= CommandKind.RepeatableTransaction and not CommandKind.SpaceTransaction;

    /// <summary>The later of two kinds of transaction. A later kind can contain all conditions and steps of an earlier kind.</summary>
    public static CommandKind Later(CommandKind a, CommandKind b) => a > b ? a : b;
}
