using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Ranges;

namespace Keva.Node.Group.Requests;

/// <summary>Translates the store's refusals of a <see cref="RangeTransaction"/> into errors for clients.</summary>
internal static class RangeRefusals
{
    public static readonly KevaFailure InSpace = new(
        KevaError.BadRequest, "These keys overlap a space or spread keys. Only Keva's HTTP interface serves such keys.");

    public static RangeOutcome OutcomeOf(RangeResult result, long revision) => new(FailureOf(result.Refusal), result, revision);

    private static KevaFailure? FailureOf(RangeRefusal refusal) => refusal switch
    {
        RangeRefusal.None => null,
        RangeRefusal.InSpace => InSpace,
        RangeRefusal.NoKey => new(KevaError.NotFound, "There is no such key; nothing was done."),
        RangeRefusal.NoLease => new(KevaError.NoSession, "There is no such lease, or it has ended; nothing was done."),
        RangeRefusal.TooManyOfLease => new(KevaError.Busy, $"The lease has {StoreLimits.MostOfSession} keys already; nothing was done."),
        RangeRefusal.AnswerTooLarge =>
            new(KevaError.AnswerTooLarge, "The answer is too large for this node's memory; nothing was done. Ask for fewer keys."),
        RangeRefusal.TooMuchWork =>
            new(KevaError.AnswerTooLarge, "The transaction searches the whole store more than twice; nothing was done. Split it."),
        RangeRefusal.Compacted => new(KevaError.Compacted, "This node no longer knows the keys at that revision."),
        RangeRefusal.FutureRevision => new(KevaError.Compacted, "The store has not reached that revision."),
        _ => throw new ArgumentOutOfRangeException(nameof(refusal), refusal, "a refusal without a sentence"),
    };
}
