using System.Diagnostics;
using Keva.Node.Gateway;
using Keva.Store.Ranges;

namespace Keva.Node.Contracts.Messages;

/// <summary>A client's <see cref="RangeTransaction"/> that only reads. The answer is a <see cref="RangeOutcome"/>.</summary>
/// <param name="Trace">The span to which the read belongs; null if it is not traced.</param>
internal sealed record ClientRangeRead(RangeTransaction Transaction, ReadConsistency Consistency, Activity? Trace);

/// <param name="Error">The error; null if there is a result.</param>
/// <param name="Revision">The revision of the store after the transaction.</param>
internal sealed record RangeOutcome(KevaFailure? Error, RangeResult? Result = null, long Revision = 0);

/// <summary>
/// Asks up to which revision all watches of this node have their changes in their queues. The answer is a <see cref="RangeOutcome"/>
/// without a result.
/// </summary>
internal sealed record GetWatchProgress
{
    public static readonly GetWatchProgress Instance = new();
}
