namespace Keva.Node.Http.Dashboard;

/// <summary>
/// Counts latencies in buckets. There are four buckets for each power of two, so a quantile computed from them is at most 25% too high.
/// Thread-safe.
/// </summary>
internal sealed class LatencyBuckets
{
    /// <summary>
    /// The first bucket ends at 20 µs, which is 25% above 2^4 µs. The last bucket contains all latencies above half a minute.
    /// </summary>
    private const int FirstOctave = 4;
    private const int Octaves = 22;
    private const int BucketsPerOctave = 4;
    private const int FractionBits = 52;
    private const int ExponentBias = 1023;
    private const int FirstIndex = (ExponentBias + FirstOctave) * BucketsPerOctave;

    private readonly long[] counts = new long[Octaves * BucketsPerOctave];

    public void Add(double seconds) => Interlocked.Increment(ref counts[IndexOf(seconds)]);

    /// <summary>The buckets that are not empty, with the shortest latencies first.</summary>
    public IReadOnlyList<LatencyCount> Counts()
    {
        var filled = new List<LatencyCount>();
        for (var i = 0; i < counts.Length; i++)
        {
            if (Volatile.Read(ref counts[i]) is var count and > 0)
            {
                filled.Add(new LatencyCount(UpperBound(i), count));
            }
        }

        return filled;
    }

    // In a double, the exponent gives the octave (the power of two), and the first two bits of the fraction give the quarter within that
    // octave (IEEE 754 §3.4).
    private static int IndexOf(double seconds)
    {
        var microseconds = seconds * 1e6;
        var index = microseconds > 0 ? (int)(BitConverter.DoubleToInt64Bits(microseconds) >> (FractionBits - 2)) - FirstIndex : 0;
        return Math.Clamp(index, 0, (Octaves * BucketsPerOctave) - 1);
    }

    private static TimeSpan UpperBound(int index)
    {
        var (octave, quarter) = Math.DivRem(index, BucketsPerOctave);
        return TimeSpan.FromMicroseconds(Math.ScaleB(1 + ((quarter + 1) / (double)BucketsPerOctave), FirstOctave + octave));
    }
}
