using System.Diagnostics.Metrics;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>Helpers for all instruments.</summary>
internal static class Measure
{
    public static long Flag(bool value) => value ? 1 : 0;

    public static Measurement<T> Tagged<T>(T value, string tag, string text)
        where T : struct => new(value, new KeyValuePair<string, object?>(tag, text));

    /// <summary>Creates a histogram of durations.</summary>
    /// <param name="meter">The meter to which the histogram belongs.</param>
    /// <param name="name">The name, which ends in <c>_seconds</c>.</param>
    /// <param name="description">The description for users.</param>
    /// <param name="bounds">The upper bounds of the buckets, in seconds.</param>
    public static Histogram<double> Seconds(this Meter meter, string name, string description, double[] bounds) =>
        meter.CreateHistogram(name, "s", description, advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = bounds });
}
