namespace Keva.Node.Dispatch;

/// <summary>
/// Counts the client requests in progress, as a measure of load. If there are few, a single thread should run all processing stages of a
/// request, because waking another thread takes longer than running a stage. If there are many, each stage handles a batch of requests, and
/// the stages run in parallel on different threads.
/// </summary>
internal sealed class RequestsUnderWay(TimeProvider clock)
{
    private const int LowLoadLimit = 4;

    // Even under high load, the count is low for a moment after many clients were answered together, because their next requests arrive one
    // by one. So a low count means low load only if the count stays low for this long.
    private const long CooldownMilliseconds = 20;

    private readonly long cooldown = clock.TimestampFrequency * CooldownMilliseconds / 1000;
    private int count;
    private long highLoadUntil = long.MinValue;

    /// <summary>Whether only a few requests are in progress, and the count has been this low for a while.</summary>
    internal bool IsLowLoad => Volatile.Read(ref count) <= LowLoadLimit && clock.GetTimestamp() > Volatile.Read(ref highLoadUntil);

    internal void Begin()
    {
        if (Interlocked.Increment(ref count) > LowLoadLimit)
        {
            Volatile.Write(ref highLoadUntil, clock.GetTimestamp() + cooldown);
        }
    }

    internal void End() => Interlocked.Decrement(ref count);
}
