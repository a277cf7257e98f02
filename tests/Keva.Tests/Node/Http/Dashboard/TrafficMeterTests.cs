using System.Diagnostics;
using System.Diagnostics.Metrics;
using Keva.Node.Http.Dashboard;
using Keva.Node.Telemetry.Measuring;

namespace Keva.Tests.Node.Http.Dashboard;

public sealed class TrafficMeterTests : IDisposable
{
    private const string Key = "/v1/storage/key/{key}";

    private readonly Meter meter = new("Keva");
    private readonly ManualTime time = new();
    private readonly RequestMetrics requests;

    public TrafficMeterTests() => requests = new RequestMetrics(meter);

    public void Dispose() => meter.Dispose();

    [Fact]
    public void Key_requests_are_counted_by_kind_and_outcome()
    {
        using var traffic = new TrafficMeter(requests, time);
        Record("GET", Key, 200);
        Record("HEAD", Key, 204);
        Record("PUT", Key, 200);
        Record("DELETE", Key, 503);
        Record("POST", "/", 429);
        Record("GET", "/metrics", 200);
        Record("GET", "/", 200);
        time.Advance(TimeSpan.FromSeconds(2));

        var taken = traffic.Take();

        Assert.Equal((TimeSpan.FromSeconds(2), 2L), (taken.Interval, taken.Failed));
        Assert.Equal(2, taken.Reads.Sum(bucket => bucket.Count));
        Assert.Equal(3, taken.Writes.Sum(bucket => bucket.Count));
    }

    [Fact]
    public void Take_resets_the_counters()
    {
        using var traffic = new TrafficMeter(requests, time);
        Record("GET", Key, 500);
        traffic.Take();

        var taken = traffic.Take();

        Assert.Equal((0L, 0, TimeSpan.Zero), (taken.Failed, taken.Reads.Count, taken.Interval));
    }

    [Theory]
    [InlineData("POST", "/v1/storage/txn", false, 0, 1)]
    [InlineData("POST", "/v1/storage/txn", true, 1, 0)]
    [InlineData("GET", "/v1/storage/keys", false, 1, 0)]
    [InlineData("PUT", "/v1/sessions/{id}", false, 0, 1)]
    [InlineData("PUT", "/v1/locks/{name}", false, 0, 1)]
    [InlineData("POST", "/etcdserverpb.KV/Range", true, 1, 0)]
    [InlineData("POST", "/etcdserverpb.Lease/LeaseGrant", false, 0, 1)]
    [InlineData("POST", "/v3lockpb.Lock/Lock", false, 0, 1)]
    [InlineData("POST", "/etcdserverpb.Maintenance/Status", false, 0, 0)]
    [InlineData("GET", "/v1/cluster", false, 0, 0)]
    public void Every_request_of_an_application_counts(string method, string route, bool onlyReads, int reads, int writes)
    {
        using var traffic = new TrafficMeter(requests, time);
        requests.Answered(method, route, 200, Stopwatch.GetTimestamp(), onlyReads);

        var taken = traffic.Take();

        Assert.Equal((reads, writes), (taken.Reads.Count, taken.Writes.Count));
    }

    [Fact]
    public void A_disposed_traffic_meter_stops_listening()
    {
        var traffic = new TrafficMeter(requests, time);
        traffic.Dispose();
        Record("GET", Key, 200);

        Assert.Empty(traffic.Take().Reads);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(0.0000001)]
    [InlineData(0.00002)]
    [InlineData(0.00123)]
    [InlineData(0.05)]
    [InlineData(1)]
    [InlineData(33)]
    public void A_bucket_bound_exceeds_the_recorded_latency_by_at_most_a_quarter(double seconds)
    {
        var buckets = new LatencyBuckets();
        buckets.Add(seconds);

        var (atMost, count) = Assert.Single(buckets.Counts());

        Assert.Equal(1, count);
        Assert.InRange(atMost.TotalSeconds, seconds, Math.Max(20e-6, seconds * 1.25) + 1e-7);
    }

    [Theory]
    [InlineData(1e9)]
    [InlineData(double.PositiveInfinity)]
    [InlineData(double.NaN)]
    public void Extreme_and_NaN_latencies_are_counted(double seconds)
    {
        var buckets = new LatencyBuckets();
        buckets.Add(seconds);

        Assert.Equal(1, Assert.Single(buckets.Counts()).Count);
    }

    private void Record(string method, string route, int status) => requests.Answered(method, route, status, Stopwatch.GetTimestamp());
}
