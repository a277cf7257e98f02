using Keva.Benchmarks.Figures;
using Keva.LoadGenerator.Measuring;

namespace Keva.Benchmarks.Soak;

/// <summary>The latencies of small writes and reads in the present period of a soak. Any thread may use this class.</summary>
internal sealed class Latencies
{
    private readonly Lock gate = new();
    private readonly LatencyHistogram writes = new();
    private readonly LatencyHistogram reads = new();

    public void AddWrite(TimeSpan latency) => Add(writes, latency);

    public void AddRead(TimeSpan latency) => Add(reads, latency);

    /// <summary>Returns the figures of the period, and begins the next period.</summary>
    public (Metric Metric, double Value)[] EndPeriod()
    {
        lock (gate)
        {
            return [.. Take("write", writes), .. Take("read", reads)];
        }
    }

    private static (Metric, double)[] Take(string kind, LatencyHistogram histogram)
    {
        (Metric, double)[] figures =
        [
            (Metric.P50.Of(kind) with { Decimals = 1 }, histogram.Percentile(50) / 1e6),
            (Metric.P99.Of(kind) with { Decimals = 1 }, histogram.Percentile(99) / 1e6),
            (Metric.Maximum.Of(kind) with { Decimals = 0 }, histogram.Maximum / 1e6),
        ];
        histogram.Clear();
        return figures;
    }

    private void Add(LatencyHistogram histogram, TimeSpan latency)
    {
        lock (gate)
        {
            histogram.Record((long)latency.TotalNanoseconds);
        }
    }
}
