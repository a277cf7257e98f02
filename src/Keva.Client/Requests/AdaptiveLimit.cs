namespace Keva.Client.Requests;

/// <summary>
/// How many requests of one flow may be in flight. A refusal for lack of capacity lowers the limit, and successes raise it again. Retries
/// count, too, so they cannot add to an overload. Only one thread at a time may use this class.
/// </summary>
internal sealed class AdaptiveLimit
{
    private const double Decrease = 0.6;

    // The requests that were in flight together are refused together. They count as one refusal.
    private static readonly TimeSpan MinTimeBetweenDecreases = TimeSpan.FromMilliseconds(300);

    // This long after a refusal, the limit grows by one for each round trip. Afterwards it doubles.
    private static readonly TimeSpan CautiousTime = TimeSpan.FromSeconds(2);

    private double limit = double.PositiveInfinity;
    private TimeSpan? decreasedAt;

    public bool Allows(int inFlight) => inFlight + 1 <= limit;

    public bool WasLoweredLately(TimeSpan now) => now - decreasedAt < CautiousTime;

    /// <param name="inFlight">The requests in flight, including the one that has ended.</param>
    public void OnEnded(RequestEnd end, int inFlight, TimeSpan now)
    {
        var sinceDecrease = now - decreasedAt ?? TimeSpan.MaxValue;
        if (end == RequestEnd.Refused && sinceDecrease >= MinTimeBetweenDecreases)
        {
            limit = Math.Max(1, Decrease * Math.Min(limit, inFlight));
            decreasedAt = now;
        }
        else if (end == RequestEnd.Served)
        {
            limit += WasLoweredLately(now) ? 1 / limit : 1;
        }
    }
}
