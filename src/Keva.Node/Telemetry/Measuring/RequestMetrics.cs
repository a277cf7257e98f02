using System.Collections.Immutable;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using Keva.Node.Base;

namespace Keva.Node.Telemetry.Measuring;

/// <summary>
/// Counts requests and measures their duration. A request lasts from the arrival of its headers until the node begins to answer. The
/// duration excludes the time that the client takes to read the answer, and any wait that the client requested. Counting allocates no
/// memory.
/// </summary>
internal sealed class RequestMetrics
{
    private const string DurationName = "keva_http_request_duration_seconds";

    /// <summary>The route label for a request whose path matches no route.</summary>
    internal const string NoRoute = "none";

    /// <summary>The status that is counted if the client disconnects before the answer. No client ever gets it.</summary>
    internal const int ClientGone = 499;

    private const int MinStatus = 100;

    // Created in advance, so that counting a request creates no strings.
    private static readonly string[] Codes =
        [.. Enumerable.Range(MinStatus, 500).Select(status => status.ToString(CultureInfo.InvariantCulture))];

    private readonly Histogram<double> duration;
    private readonly StripedCounter inFlight = new();
    private ImmutableArray<Action<AnsweredRequest>> observers = [];
    private long rejected;

    /// <param name="meter">Creates the instruments.</param>
    public RequestMetrics(Meter meter)
    {
        duration = meter.CreateHistogram(
            DurationName,
            "s",
            "Time from the arrival of a request's headers until the node begins to answer.",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
            });
        meter.CreateObservableGauge(
            "keva_http_requests_in_flight", () => inFlight.Sum, description: "Requests that have begun and not ended.");
        meter.CreateObservableCounter(
            "keva_http_rejected_connections_total",
            () => Interlocked.Read(ref rejected),
            description: "Connections of users that were closed before a request: too many, or no TLS agreed on.");
    }

    /// <summary>Calls the observer for each further answer, on the request's thread.</summary>
    internal void Observe(Action<AnsweredRequest> observer) => ImmutableInterlocked.Update(ref observers, all => all.Add(observer));

    internal void StopObserving(Action<AnsweredRequest> observer) =>
        ImmutableInterlocked.Update(ref observers, all => all.Remove(observer));

    /// <summary>Counts a connection that was closed before its first request.</summary>
    internal void Rejected() => Interlocked.Increment(ref rejected);

    internal void Started() => inFlight.Add(1);

    internal void Ended() => inFlight.Add(-1);

    /// <param name="onlyReads">Whether the request has turned out to be a read, whatever its method says.</param>
    internal void Answered(string method, string route, int status, long startedAt, bool onlyReads = false)
    {
        var seconds = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
        foreach (var observer in observers)
        {
            observer(new AnsweredRequest(method, route, onlyReads, status, seconds));
        }

        if (duration.Enabled)
        {
            duration.Record(
                seconds,
                new KeyValuePair<string, object?>("method", MethodLabel(method)),
                new KeyValuePair<string, object?>("route", route),
                new KeyValuePair<string, object?>("code", Codes[Math.Clamp(status - MinStatus, 0, Codes.Length - 1)]));
        }
    }

    // Clients can send any text as the method. Unknown methods are counted together, so that the number of time series stays limited.
    internal static string MethodLabel(string method) => method switch
    {
        "GET" => "GET",
        "PUT" => "PUT",
        "POST" => "POST",
        "PATCH" => "PATCH",
        "HEAD" => "HEAD",
        "DELETE" => "DELETE",
        "OPTIONS" => "OPTIONS",
        _ => "other",
    };
}

internal readonly record struct AnsweredRequest(string Method, string Route, bool OnlyReads, int Status, double Seconds);
