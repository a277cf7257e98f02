using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Keva.Node.Telemetry.Prometheus;

/// <summary>
/// Listens to meters and adds up their measurements. Observable instruments are read only when somebody collects the metrics, and cost
/// nothing until then.
/// </summary>
/// <remarks>
/// No existing metrics library fits. prometheus-net 8.2 changes the names and types of the metrics, keeps series that no longer exist, and
/// takes 13 times as long as this class to record a value. OpenTelemetry's exporter is a beta version, renames two metrics of the runtime,
/// takes 2.5 times as long as this class, and needs a web framework.
/// </remarks>
internal sealed class MetricAggregator : IDisposable
{
    private readonly MeterListener listener = new();
    private readonly ConcurrentDictionary<Instrument, InstrumentSeries> instruments = new();
    private readonly Lock collecting = new();
    private long collection;

    /// <param name="isWanted">Whether to listen to this meter.</param>
    public MetricAggregator(Func<Meter, bool> isWanted)
    {
        listener.InstrumentPublished = (instrument, source) =>
        {
            if (isWanted(instrument.Meter))
            {
                var series = instruments.GetOrAdd(
                    instrument, static (added, self) => new InstrumentSeries(added, () => Volatile.Read(ref self.collection)), this);
                source.EnableMeasurementEvents(instrument, series);
            }
        };
        listener.MeasurementsCompleted = (instrument, _) => instruments.TryRemove(instrument, out var _);
        listener.SetMeasurementEventCallback<double>(static (_, value, tags, series) => ((InstrumentSeries)series!).Record(value, tags));
        listener.SetMeasurementEventCallback<float>(static (_, value, tags, series) => ((InstrumentSeries)series!).Record(value, tags));
        listener.SetMeasurementEventCallback<decimal>(static (_, value, tags, series) =>
            ((InstrumentSeries)series!).Record((double)value, tags));
        listener.SetMeasurementEventCallback<long>(static (_, value, tags, series) => ((InstrumentSeries)series!).Record(value, tags));
        listener.SetMeasurementEventCallback<int>(static (_, value, tags, series) => ((InstrumentSeries)series!).Record(value, tags));
        listener.SetMeasurementEventCallback<short>(static (_, value, tags, series) => ((InstrumentSeries)series!).Record(value, tags));
        listener.SetMeasurementEventCallback<byte>(static (_, value, tags, series) => ((InstrumentSeries)series!).Record(value, tags));
        listener.Start();
    }

    /// <summary>Returns all metrics that have a value, ordered by name (ordinal).</summary>
    /// <param name="onFailure">Called if an instrument could not be read. The result then contains the other instruments.</param>
    public IReadOnlyList<MetricFamily> Collect(Action<Exception>? onFailure = null)
    {
        lock (collecting)
        {
            Interlocked.Increment(ref collection);
            try
            {
                listener.RecordObservableInstruments();
            }
            catch (AggregateException exception)
            {
                onFailure?.Invoke(exception);
            }

            return
            [
                .. instruments.Values
                    .GroupBy(series => series.Name, StringComparer.Ordinal)
                    .OrderBy(sameName => sameName.Key, StringComparer.Ordinal)
                    .Select(Merge)
                    .Where(family => family.Samples.Count > 0),
            ];
        }
    }

    public void Dispose() => listener.Dispose();

    /// <summary>
    /// Merges instruments of the same name, because a metric's name may be declared only once in Prometheus' text format. If the
    /// instruments differ in type, only those with the same type as the first instrument are kept.
    /// </summary>
    private static MetricFamily Merge(IGrouping<string, InstrumentSeries> sameName)
    {
        var families = sameName.Select(series => series.Read()).ToArray();
        return families.Length == 1
            ? families[0]
            : families[0] with
            {
                Samples = [.. families
                    .Where(family => family.Type == families[0].Type)
                    .SelectMany(family => family.Samples)
                    .DistinctBy(sample => sample.Labels, StringComparer.Ordinal)],
            };
    }
}
