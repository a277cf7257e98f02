using System.Collections.Immutable;
using Keva.Node.Memory;
using Keva.Store;

namespace Keva.Node.Group.Capacity;

/// <summary>Counts the <see cref="EvictableBytes"/> of a replica again and again: in slices, so the store keeps serving.</summary>
internal sealed class EvictableCounter(ImmutableArray<byte[]> prefixes)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(250);

    // With this pause, counting takes well below a hundredth of a processor.
    private static readonly TimeSpan IntervalPerRecord = TimeSpan.FromMicroseconds(20);

    private readonly EvictableScan scan = new(prefixes);
    private readonly long[] bytesByLifetime = new long[EvictableBytes.NoExpiry + 1];
    private long records;
    private TimeSpan notBefore;
    private bool isScheduled;

    /// <summary>Returns the time after which to call <see cref="Continue"/>; null if a count is scheduled or in progress.</summary>
    public TimeSpan? Schedule(TimeSpan now)
    {
        if (isScheduled)
        {
            return null;
        }

        isScheduled = true;
        return notBefore > now ? notBefore - now : TimeSpan.Zero;
    }

    /// <summary>Returns null after a slice: call again then.</summary>
    /// <param name="logTime">The time with which the deadlines of keys are compared.</param>
    /// <param name="now">The monotonic time.</param>
    public EvictableBytes? Continue(StateMachine state, DateTimeOffset logTime, TimeSpan now)
    {
        var milliseconds = logTime.ToUnixTimeMilliseconds();
        if (!scan.TryFinish(state, record => Add(record, milliseconds)))
        {
            return null;
        }

        var classes = bytesByLifetime.Select((bytes, lifetime) => (lifetime, bytes)).Where(one => one.bytes > 0);
        var counted = new EvictableBytes(state.UsedBytes, [.. classes]);
        notBefore = now + MinInterval + (records * IntervalPerRecord);
        Array.Clear(bytesByLifetime);
        records = 0;
        isScheduled = false;
        return counted;
    }

    private void Add(KeyValueRecord record, long logTime)
    {
        var deadline = record.Lifetime.EndsAt;
        var lifetime = deadline == 0 ? EvictableBytes.NoExpiry : EvictableBytes.ClassOf(seconds: (deadline - logTime) / 1000.0);
        bytesByLifetime[lifetime] += RecordCharge.Of(record);
        records++;
    }
}
