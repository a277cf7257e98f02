using System.Diagnostics.Metrics;

namespace Keva.Node.Telemetry.Prometheus;

/// <summary>The series of one instrument. Decides how a measurement changes a series.</summary>
internal sealed class InstrumentSeries
{
    // The bucket bounds for histograms that do not specify their own. The range suits durations measured in seconds.
    private static readonly double[] DefaultBounds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    // The runtime declares these as counters, although their values go up and down.
    private static readonly string[] MislabeledGauges = ["dotnet.thread_pool.queue.length", "dotnet.thread_pool.thread.count"];

    private readonly SeriesTable table;
    private readonly Func<long> currentCollection;
    private readonly bool isSet;
    private readonly string help;

    /// <param name="instrument">The instrument.</param>
    /// <param name="currentCollection">
    /// Returns the number of the current collection (one reading of all metrics). The values of observable instruments are valid for one
    /// collection only.
    /// </param>
    public InstrumentSeries(Instrument instrument, Func<long> currentCollection)
    {
        this.currentCollection = currentCollection;
        var kind = instrument.GetType().GetGenericTypeDefinition();
        var isCounter = (kind == typeof(Counter<>) || kind == typeof(ObservableCounter<>))
            && !MislabeledGauges.Contains(instrument.Name, StringComparer.Ordinal);
        var single = isCounter ? MetricType.Counter : MetricType.Gauge;
        Type = kind == typeof(Histogram<>) ? MetricType.Histogram : single;
        isSet = instrument.IsObservable || kind == typeof(Gauge<>);
        IsObservable = instrument.IsObservable;
        Name = MetricName.Format(instrument, Type);
        help = instrument.Description ?? "";
        var bounds = Type == MetricType.Histogram ? BoundsOf(instrument) : null;
        table = new SeriesTable(labels => new MetricSeries(labels, bounds));
    }

    public string Name { get; }

    public MetricType Type { get; }

    private bool IsObservable { get; }

    public void Record(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var series = table.Find(tags);
        if (Type == MetricType.Histogram)
        {
            series.Count(value);
        }
        else if (isSet)
        {
            series.Set(value, currentCollection());
        }
        else
        {
            series.Add(value);
        }
    }

    /// <summary>
    /// Returns the present values. If an observable instrument did not report a series in this collection, the series is left out.
    /// </summary>
    public MetricFamily Read()
    {
        var collection = currentCollection();
        var samples = new List<MetricSample>();
        var all = table.All;
        foreach (var series in all)
        {
            if (!IsObservable || series.Collection == collection)
            {
                samples.Add(series.Read());
            }
        }

        // Queues and spaces come and go. Their old series must not use up the table.
        if (samples.Count < all.Length)
        {
            table.Remove(series => series.Collection != collection);
        }

        return new MetricFamily(Name, Type, help, samples);
    }

    private static double[] BoundsOf(Instrument instrument) => instrument switch
    {
        Histogram<double> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds],
        Histogram<long> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds.Select(bound => (double)bound)],
        Histogram<int> { Advice.HistogramBucketBoundaries: { } bounds } => [.. bounds.Select(bound => (double)bound)],
        _ => DefaultBounds,
    };
}
