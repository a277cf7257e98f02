using System.Collections.Immutable;
using Keva.Store.Idempotency;

namespace Keva.Store.Commands;

/// <summary>
/// Runs several steps atomically. Each step sees the effects of the steps before it. All changes have the same revision.
/// If nothing changes, the store's revision stays the same.
/// </summary>
/// <param name="If">The conditions. If there are none, the transaction runs the steps of <paramref name="Then"/>.</param>
/// <param name="Then">The steps that run if all conditions hold.</param>
/// <param name="Else">The steps that run if at least one condition does not hold.</param>
public sealed record Transaction(ImmutableArray<Condition> If, ImmutableArray<TransactionStep> Then, ImmutableArray<TransactionStep> Else)
    : ICommand
{
    /// <summary>
    /// The oldest command kind that can express this transaction. Using the oldest kind lets members with an older release read as many
    /// transactions as possible.
    /// </summary>
    internal CommandKind Kind
    {
        get
        {
            var repeatable = IsKeptInBrief ? CommandKind.RepeatableTransaction : CommandKind.TimedTransaction;
            var single = Author is null ? CommandKind.Transaction : CommandKind.TimedTransaction;
            var kind = IdempotencyKey.IsEmpty ? single : repeatable;
            foreach (var condition in If)
            {
                kind = CommandKinds.Later(kind, condition.RequiredKind);
            }

            foreach (var step in Then)
            {
                kind = CommandKinds.Later(kind, step.RequiredKind);
            }

            foreach (var step in Else)
            {
                kind = CommandKinds.Later(kind, step.RequiredKind);
            }

            return kind;
        }
    }

    /// <summary>
    /// When the transaction entered the log, in milliseconds since 1970. The leader sets it; the proposer leaves it at
    /// 0.
    /// </summary>
    public long Time { get; init; }

    /// <summary>
    /// A string that the client chose; empty for none. If the client sends the transaction again with the same string within
    /// <see cref="KeptAnswers.TimeToLive"/>, the store does nothing and returns the first result.
    /// </summary>
    public ReadOnlyMemory<byte> IdempotencyKey { get; init; }

    /// <summary>
    /// Whether the result that the store keeps for retries leaves out the values that are not sent to the client. This requires that all
    /// members can read <see cref="CommandKind.RepeatableTransaction"/>.
    /// </summary>
    public bool IsKeptInBrief { get; init; }

    /// <summary>
    /// The name of the client's token, for the idempotency record and for versions; empty for a client without a token. Null if the
    /// transaction needs no author, below <see cref="CommandVersions.Authors"/>, and for the node's own transactions.
    /// </summary>
    internal string? Author { get; init; }

    /// <summary>The key whose Raft group keeps the idempotency record; empty if the transaction has no key.</summary>
    internal ReadOnlyMemory<byte> FirstKey
    {
        get
        {
            if (!If.IsEmpty)
            {
                return If[0].Key;
            }

            if (!Then.IsEmpty)
            {
                return Then[0].Key;
            }

            return !Else.IsEmpty ? Else[0].Key : default;
        }
    }

    // Computed on each call: a stored sum would be wrong in a copy that "with" gives other steps.
    public long ContentBytes
    {
        get
        {
            var bytes = BytesOf(Then) + BytesOf(Else);
            foreach (var condition in If)
            {
                bytes += (long)condition.Key.Length + condition.Value.Length;
            }

            return bytes;
        }
    }

    /// <summary>
    /// The bytes of the transaction in the log, without the time and the idempotency key. The store uses a hash of these bytes to check
    /// that a retry is really the same transaction.
    /// </summary>
    internal ReadOnlyMemory<byte> Content { get; init; }

    /// <summary>Whether the transaction only reads keys and has no conditions. It then need not go through the log.</summary>
    public bool OnlyReads => If.IsEmpty && IdempotencyKey.IsEmpty && Then.All(static step => step.Kind == StepKind.Get);

    /// <summary>Whether the transaction changes nothing in either branch, and its conditions need only the records of their keys.</summary>
    internal bool IsConditionalRead =>
        If.All(ConditionEvaluator.NeedsOnlyItsRecord) && Then.Concat(Else).All(static step => step.Kind == StepKind.Get);

    /// <summary>Creates a transaction with one step and no condition.</summary>
    public static Transaction Of(TransactionStep step) => new([], [step], []);

    /// <summary>
    /// Creates a transaction that runs the step if the condition holds. If the condition does not hold, the transaction returns the current
    /// record of the step's key.
    /// </summary>
    public static Transaction Guarded(Condition condition, TransactionStep step) =>
        new([condition], [step], [TransactionStep.Get(step.Key)]);

    CommandKind ICommand.Kind => Kind;

    byte[] ICommand.Encode(ProposalOrigin origin) => Encode(origin);

    internal byte[] Encode(ProposalOrigin origin) => CommandCodec.Encode(origin, this);

    private static long BytesOf(ImmutableArray<TransactionStep> steps)
    {
        var bytes = 0L;
        foreach (var step in steps)
        {
            bytes += (long)step.Key.Length + step.Value.Length;
        }

        return bytes;
    }
}
