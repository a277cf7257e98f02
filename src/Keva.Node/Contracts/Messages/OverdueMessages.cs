namespace Keva.Node.Contracts.Messages;

/// <summary>Asks the store how many records have expired and are still there. The answer is <see cref="OverdueCounted"/>.</summary>
/// <param name="Time">The leader's time, in milliseconds since 1970.</param>
/// <param name="MaxCount">The store stops counting at this number.</param>
internal sealed record CountOverdue(long Time, int MaxCount);

internal sealed record OverdueCounted(CountOverdue Request, int Count);
