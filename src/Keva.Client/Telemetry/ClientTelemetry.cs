using System.Diagnostics;
using System.Diagnostics.Metrics;
using Keva.Client.Requests;

namespace Keva.Client.Telemetry;

/// <summary>
/// Records spans and durations of requests. The names follow OpenTelemetry's conventions for databases (semantic
/// conventions 1.33, "Database client spans" and "Database client metrics"). If nobody listens, nothing is recorded.
/// </summary>
internal static class ClientTelemetry
{
    private const string System = "keva";
    private const string SystemName = "db.system.name";
    private const string OperationName = "db.operation.name";
    private const string ErrorType = "error.type";

    public static readonly ActivitySource Source = new(KevaClient.TelemetryName);

    private static readonly Meter Meter = new(KevaClient.TelemetryName);

    private static readonly Histogram<double> Duration = Meter.CreateHistogram(
        "db.client.operation.duration",
        "s",
        "Duration of database client operations.",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });

    /// <summary>Whether anybody listens to spans or durations. This check costs almost nothing.</summary>
    public static bool IsEnabled => Duration.Enabled || Source.HasListeners();

    /// <summary>Whether the next request belongs to a trace that is being recorded.</summary>
    public static bool IsTraced => Source.HasListeners() && Activity.Current is { Recorded: true };

    /// <summary>A request never begins a trace. So watches, renewals and other background work make no traces.</summary>
    public static Activity? Start(NodeRequest request)
    {
        var span = Activity.Current is null ? null : Source.StartActivity(request.Operation, ActivityKind.Client);
        span?.SetTag(SystemName, System).SetTag(OperationName, request.Operation);
        if (request.BatchSize > 1)
        {
            span?.SetTag("db.operation.batch.size", request.BatchSize);
        }

        return span;
    }

    /// <param name="request">The request.</param>
    /// <param name="span">The span of the request, if there is one.</param>
    /// <param name="node">The node that was asked last.</param>
    /// <param name="duration">How long the request took.</param>
    /// <param name="error">The name of the error; null if there was none.</param>
    public static void End(NodeRequest request, Activity? span, Uri node, TimeSpan duration, string? error)
    {
        var tags = new TagList
        {
            { SystemName, System },
            { OperationName, request.Operation },
            { "server.address", node.Host },
            { "server.port", node.Port },
        };
        if (error is not null)
        {
            tags.Add(ErrorType, error);
            span?.SetTag(ErrorType, error).SetStatus(ActivityStatusCode.Error);
        }

        Duration.Record(duration.TotalSeconds, tags);
        span?.SetTag("server.address", node.Host).SetTag("server.port", node.Port).Dispose();
    }
}
