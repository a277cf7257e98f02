using Keva.Node.Gateway;
using Keva.Store;

namespace Keva.Node.Group.Requests;

/// <summary>Translates the store's refusals into errors for clients.</summary>
internal static class TransactionRefusals
{
    /// <summary>
    /// Returned when a client retries a request, but the store did not keep the values of the first answer
    /// (<see cref="TransactionResult.LacksValues"/>).
    /// </summary>
    public static KevaFailure LacksValues { get; } =
        new(
            KevaError.AnswerTooLarge,
            "This request was carried out when it arrived first, but its answer is too large to be repeated. Read the keys again.");

    public static KevaFailure TooManySessions { get; } = new(
        KevaError.Busy,
        $"The cluster has {StoreLimits.MostSessions} sessions and leases already, and could not lift that limit. "
        + "Nothing was done; try again.");

    public static KevaFailure TooManyOfSession { get; } =
        new(KevaError.Busy, $"The session has {StoreLimits.MostOfSession} keys and locks already; nothing was done.");

    public static KevaFailure SpaceOverlaps { get; } =
        new(KevaError.PreconditionFailed, "Another space contains some of these keys already; nothing was done.");

    public static KevaFailure SpaceHasKeys { get; } = new(
        KevaError.PreconditionFailed,
        "Keys with this prefix exist already; nothing was done. To move them into the space, add --move-keys (in HTTP: ?move-keys=true).");

    public static KevaFailure? FailureOfCommand(in ApplyResult result) => result switch
    {
        { IsHeld: true } => KevaFailure.Held,
        { IsElsewhere: true } => KevaFailure.WrongGroup,
        _ => FailureOf(result.Transaction),
    };

    public static KevaFailure? FailureOf(TransactionResult? result) => result?.Refusal switch
    {
        null or TransactionRefusal.None => null,
        TransactionRefusal.NoSession =>
            new KevaFailure(KevaError.NoSession, "There is no such session, or it has ended; nothing was done."),
        TransactionRefusal.TooManySessions => TooManySessions,
        TransactionRefusal.TooManyOfSession => TooManyOfSession,
        TransactionRefusal.TooManyAnswers => new KevaFailure(
            KevaError.Busy,
            "The cluster keeps too many answers for idempotency keys; nothing was done. It deletes each answer after ten minutes. "
            + "Send no Idempotency-Key with writes that may happen twice."),
        TransactionRefusal.AnswerOfAnother => new KevaFailure(
            KevaError.IdempotencyKeyReused,
            "The idempotency key was used for another request within the last ten minutes; nothing was done."),
        TransactionRefusal.Elsewhere => KevaFailure.WrongGroup,
        TransactionRefusal.Held => KevaFailure.Held,
        TransactionRefusal.SpaceOverlaps => SpaceOverlaps,
        TransactionRefusal.SpaceHasKeys => SpaceHasKeys,
        TransactionRefusal.LayoutChanged => new KevaFailure(
            KevaError.ChangeUnderWay, "The places of the keys have just changed, or keys are moving; nothing was done, try again."),
        TransactionRefusal.NotTogether => new KevaFailure(
            KevaError.BadRequest, "The keys were not together when this request arrived first, so it was refused; nothing was done."),
        TransactionRefusal.KeyOfSession => new KevaFailure(
            KevaError.PreconditionFailed, "A key belongs to a session, so it cannot leave the main Raft group; nothing was done."),
        TransactionRefusal.NotAnInteger => new KevaFailure(
            KevaError.NotAnInteger,
            "The value to increment is not a 64-bit integer such as 42 or -7, without spaces or a line break; nothing was done."),
        TransactionRefusal.Overflow => new KevaFailure(
            KevaError.Overflow, "The result of the increment would not fit in a 64-bit integer; nothing was done."),
        var refusal => throw new InvalidOperationException($"a refusal without a sentence: {refusal}"),
    };
}
