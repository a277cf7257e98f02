namespace Keva.Client.Requests;

/// <summary>
/// Tells an overload from a burst or an outage, by how a queue of requests has moved lately. Only in an overload does the queue move, while
/// more and more requests wait. Only one thread at a time may use this class.
/// </summary>
internal sealed class Backlog(TimeSpan began)
{
    /// <summary>In an overload, a request waits at most this share of its timeout.</summary>
    public const double MaxWaitShare = 1.0 / 4;

    // The queue must grow by this factor in two intervals in a row.
    private const double MinGrowth = 1.1;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private TimeSpan intervalBegan = began;
    private Counts present;
    private Counts last;
    private Counts beforeLast;
    private TimeSpan? overloadedAt;
    private bool hasShed;

    /// <summary>
    /// Whether the cluster has lately served requests, or refused them for lack of capacity. If not, the queue waits for the end of an
    /// outage.
    /// </summary>
    public bool IsMoving => present.IsMoving || last.IsMoving;

    public void OnQueued() => present.Queued++;

    public void OnShed() => hasShed = true;

    public void OnEmptied()
    {
        overloadedAt = null;
        hasShed = false;
    }

    public void OnEnded(RequestEnd end)
    {
        present.Ended++;
        present.Served += end == RequestEnd.Served ? 1 : 0;
        present.Refused += end == RequestEnd.Refused ? 1 : 0;
        present.Abandoned += end == RequestEnd.Abandoned ? 1 : 0;
    }

    public void Advance(TimeSpan now)
    {
        var elapsed = now - intervalBegan;
        if (elapsed < Interval)
        {
            return;
        }

        // After a whole interval without an event, the counts say nothing about the present.
        var isRecent = elapsed < 2 * Interval;
        beforeLast = last;
        last = isRecent ? present : default;
        present = default;
        intervalBegan = now;
    }

    /// <summary>Whether the oldest request should fail once it has waited for its share of the timeout.</summary>
    /// <param name="oldest">When the application made that call.</param>
    public bool IsOverloaded(int waiting, TimeSpan oldest, TimeSpan timeout, TimeSpan now)
    {
        var isOverloaded = last.HasGrown && beforeLast.HasGrown && IsTooLong(waiting, timeout);
        if (isOverloaded)
        {
            overloadedAt = now;
        }

        // The leftovers of an overload would keep the cluster busy for a whole timeout. A burst that has lost no request may finish.
        return isOverloaded || (hasShed && oldest <= overloadedAt);
    }

    /// <summary>
    /// If not all requests can be served, the newest ones have the most time left. Otherwise the oldest one is next, so that none starves.
    /// </summary>
    /// <param name="oldest">When the application made the call that has waited longest.</param>
    public bool ServesNewestFirst(TimeSpan oldest)
    {
        var callersGiveUp = 2 * (present.Abandoned + last.Abandoned) > present.Served + last.Served;

        // After an overload, new requests must not wait behind its leftovers.
        return callersGiveUp || oldest <= overloadedAt;
    }

    private bool IsTooLong(int waiting, TimeSpan timeout) => waiting > last.Served * (MaxWaitShare * timeout / Interval);

    private record struct Counts(int Queued, int Ended, int Served, int Refused, int Abandoned)
    {
        public readonly bool IsMoving => Served + Refused > 0;

        public readonly bool HasGrown => IsMoving && Queued > MinGrowth * Ended;
    }
}

/// <summary>What a request's end says about the load.</summary>
internal enum RequestEnd
{
    /// <summary>Nothing, for example because the node has failed.</summary>
    Other,

    Served,

    /// <summary>The cluster takes fewer such requests than the client sends.</summary>
    Refused,

    /// <summary>The caller, or most callers of a batch, have cancelled.</summary>
    Abandoned,
}
