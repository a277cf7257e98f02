using System.Diagnostics.Metrics;
using Keva.Node.Fronts.Http.Routes.Keys;
using Keva.Node.Gateway.Http;

namespace Keva.Node.Fronts.Http.Dashboard;

/// <summary>
/// Counts this node's requests by latency until disposed. The latencies come from the histogram that the gateway records for
/// <c>/metrics</c>.
/// </summary>
internal sealed class TrafficMeter : IDisposable
{
    private readonly TimeProvider clock;
    private readonly MeterListener listener;
    private LatencyBuckets reads = new();
    private LatencyBuckets writes = new();
    private long failed;
    private long since;

    /// <param name="meter">The meter of this node. The same process may run other nodes, and each has its own meter.</param>
    /// <param name="clock">Measures the intervals.</param>
    public TrafficMeter(Meter meter, TimeProvider clock)
    {
        this.clock = clock;
        since = clock.GetTimestamp();
        listener = new MeterListener
        {
            InstrumentPublished = (instrument, listening) =>
            {
                if (instrument.Name == RequestMetrics.DurationName && ReferenceEquals(instrument.Meter, meter))
                {
                    listening.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<double>((_, seconds, tags, _) => Count(seconds, tags));
        listener.Start();
    }

    /// <summary>Returns the counts since the last call. A request that ends during this call may be missed.</summary>
    public Traffic Take()
    {
        var at = clock.GetTimestamp();
        var interval = clock.GetElapsedTime(since, at);
        since = at;
        return new Traffic(
            interval,
            Interlocked.Exchange(ref reads, new LatencyBuckets()).Counts(),
            Interlocked.Exchange(ref writes, new LatencyBuckets()).Counts(),
            Interlocked.Exchange(ref failed, 0));
    }

    public void Dispose() => listener.Dispose();

    private void Count(double seconds, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var method = TagOf(tags, "method");
        var counted = TagOf(tags, "route") switch
        {
            StorageEndpoint.Route => method is "GET" or "HEAD" ? reads : writes,
            "/" when method == "POST" => writes,
            "/etcdserverpb.KV/Range" => reads,
            "/etcdserverpb.KV/Put" or "/etcdserverpb.KV/DeleteRange" or "/etcdserverpb.KV/Txn" => writes,
            _ => null,
        };
        if (counted is not null)
        {
            counted.Add(seconds);
            if (IsFailure(TagOf(tags, "code")))
            {
                Interlocked.Increment(ref failed);
            }
        }
    }

    private static string? TagOf(ReadOnlySpan<KeyValuePair<string, object?>> tags, string name)
    {
        foreach (var tag in tags)
        {
            if (tag.Key == name)
            {
                return tag.Value as string;
            }
        }

        return null;
    }

    private static bool IsFailure(string? code) => code is not null && (code == "429" || code.StartsWith('5'));
}
