using Keva.Node.Telemetry.Measuring;

namespace Keva.Node.Http.Dashboard;

/// <summary>Counts the requests for keys, sessions and locks by their latency, until it is disposed.</summary>
internal sealed class TrafficMeter : IDisposable
{
    // Whole folders, so that a new route counts, too.
    private static readonly string[] DataRoutes =
        ["/v1/storage/", "/v1/sessions", "/v1/locks", "/etcdserverpb.KV/", "/etcdserverpb.Lease/", "/v3lockpb.", "/v3electionpb."];

    private readonly RequestMetrics requests;
    private readonly TimeProvider clock;
    private LatencyBuckets reads = new();
    private LatencyBuckets writes = new();
    private long failed;
    private long since;

    /// <param name="clock">Measures the intervals.</param>
    public TrafficMeter(RequestMetrics requests, TimeProvider clock)
    {
        this.requests = requests;
        this.clock = clock;
        since = clock.GetTimestamp();
        requests.Observe(Count);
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

    public void Dispose() => requests.StopObserving(Count);

    private static bool IsForData(string method, string route)
    {
        foreach (var folder in DataRoutes)
        {
            if (route.StartsWith(folder, StringComparison.Ordinal))
            {
                return true;
            }
        }

        return route == "/" && method == "POST";
    }

    private void Count(AnsweredRequest request)
    {
        if (!IsForData(request.Method, request.Route))
        {
            return;
        }

        (request.OnlyReads || request.Method is "GET" or "HEAD" ? reads : writes).Add(request.Seconds);
        if (request.Status is 429 or >= 500)
        {
            Interlocked.Increment(ref failed);
        }
    }
}
