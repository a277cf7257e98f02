namespace Keva.Serf;

/// <summary>
/// A logical clock that orders the messages of different nodes without using real time (Lamport 1978). The clock starts at 1, so that time
/// 0 is earlier than every message.
/// </summary>
internal sealed class LamportClock
{
    /// <summary>
    /// Lamport times at or above this value are refused. No real cluster gets this far, so such a time is an error or an attack. Accepting
    /// it would leave no higher time for later messages.
    /// </summary>
    public const ulong MaxTime = 1UL << 62;

    public ulong Time { get; private set; } = 1;

    public void Increment() => Time++;

    /// <summary>Moves this clock ahead of <paramref name="seen"/>.</summary>
    public void Witness(ulong seen)
    {
        if (seen >= Time && seen < MaxTime)
        {
            Time = seen + 1;
        }
    }

    /// <summary>
    /// Moves this clock up to the clock of another node. The value comes from a full state exchange (push/pull), and is a clock reading and
    /// not the timestamp of a message. So this clock only needs to reach the value, not to pass it.
    /// </summary>
    public void WitnessClock(ulong other)
    {
        if (other > 0)
        {
            Witness(other - 1);
        }
    }
}
