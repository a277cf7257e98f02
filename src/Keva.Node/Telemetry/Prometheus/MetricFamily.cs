namespace Keva.Node.Telemetry.Prometheus;

/// <summary>The type of a metric, in Prometheus' terms.</summary>
internal enum MetricType
{
    Counter,
    Gauge,
    Histogram,
}

/// <summary>All values of a metric at one moment.</summary>
/// <param name="Name">The name of the metric in Prometheus.</param>
/// <param name="Type">The type of the metric.</param>
/// <param name="Help">One line for people to read; may be empty.</param>
/// <param name="Samples">One sample for each set of labels, ordered by labels.</param>
internal sealed record MetricFamily(string Name, MetricType Type, string Help, IReadOnlyList<MetricSample> Samples);

/// <param name="Labels">The text between the braces: <c>method="GET",code="200"</c>.</param>
/// <param name="Value">The value of a counter or a gauge.</param>
/// <param name="Distribution">The values of a histogram; null for other types.</param>
internal sealed record MetricSample(string Labels, double Value, DistributionSnapshot? Distribution = null);

/// <param name="Bounds">The upper bounds of the buckets, each inclusive.</param>
/// <param name="Counts">The number of values in each bucket. The last bucket has the values above all bounds.</param>
/// <param name="Sum">The sum of all values.</param>
internal sealed record DistributionSnapshot(double[] Bounds, long[] Counts, double Sum);
