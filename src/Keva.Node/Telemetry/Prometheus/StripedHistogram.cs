using System.Numerics;

namespace Keva.Node.Telemetry.Prometheus;

/// <summary>
/// Counts values in fixed buckets. Recording a value takes no lock and allocates nothing: each processor counts in a stripe of its own, and
/// reading adds up all stripes.
/// </summary>
internal sealed class StripedHistogram
{
    // If two processors write to the same cache line, they slow each other down (false sharing). The padding is two cache lines long,
    // because processors fetch lines in pairs.
    private const int PaddingSlots = 16;
    private const int SumSlot = PaddingSlots;
    private const int FirstBucketSlot = SumSlot + 1;
    private const int MaxStripes = 32;

    private static readonly int StripeCount = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Min(Environment.ProcessorCount, MaxStripes));

    private readonly double[] bounds;
    private readonly long[][] stripes;

    /// <param name="bounds">
    /// The upper bounds of the buckets, inclusive, in ascending order. One more bucket takes the values above them.
    /// </param>
    public StripedHistogram(double[] bounds)
    {
        this.bounds = bounds;
        stripes = new long[StripeCount][];
        for (var i = 0; i < stripes.Length; i++)
        {
            stripes[i] = new long[FirstBucketSlot + bounds.Length + 1 + PaddingSlots];
        }
    }

    public void Record(double value)
    {
        if (double.IsNaN(value))
        {
            return;
        }

        var bucket = 0;
        while (bucket < bounds.Length && value > bounds[bucket])
        {
            bucket++;
        }

        // The system may move a thread to another processor at any time. So the stripe is usually, but not always, used by one processor
        // only.
        var stripe = stripes[Thread.GetCurrentProcessorId() & (StripeCount - 1)];
        AddToSum(ref stripe[SumSlot], value);
        Interlocked.Increment(ref stripe[FirstBucketSlot + bucket]);
    }

    /// <summary>
    /// Returns the values counted so far. Values that are recorded during this call may or may not be included. Such a value may even be
    /// included in the sum but missing from the bucket counts.
    /// </summary>
    public DistributionSnapshot Read()
    {
        var counts = new long[bounds.Length + 1];
        var sum = 0.0;
        foreach (var stripe in stripes)
        {
            for (var i = 0; i < counts.Length; i++)
            {
                counts[i] += Volatile.Read(ref stripe[FirstBucketSlot + i]);
            }

            sum += BitConverter.Int64BitsToDouble(Volatile.Read(ref stripe[SumSlot]));
        }

        return new DistributionSnapshot(bounds, counts, sum);
    }

    private static void AddToSum(ref long slot, double value)
    {
        var seen = Volatile.Read(ref slot);
        while (true)
        {
            var sum = BitConverter.DoubleToInt64Bits(BitConverter.Int64BitsToDouble(seen) + value);
            var before = Interlocked.CompareExchange(ref slot, sum, seen);
            if (before == seen)
            {
                return;
            }

            seen = before;
        }
    }
}
