using System.Diagnostics.Tracing;
using System.Globalization;
using Keva.Node.Base;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Telemetry.Otlp;

/// <summary>
/// Logs that telemetry could not be sent. The exporter drops such telemetry and reports this only to listeners of its event source. Without
/// an occasional log line, an operator would not know why the graphs have stopped updating.
/// </summary>
internal sealed class OtlpProblemLog : EventListener
{
    private const string ExporterSource = "OpenTelemetry-Exporter-OpenTelemetryProtocol";
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(5);

    private readonly Lock gate = new();
    private readonly ILogger? logger;
    private readonly Uri endpoint;
    private readonly TimeProvider clock;
    private long? loggedAt;
    private long count;

    public OtlpProblemLog(ILogger logger, Uri endpoint, TimeProvider clock)
    {
        this.endpoint = endpoint;
        this.clock = clock;
        this.logger = logger;
    }

    public long Count => Interlocked.Read(ref count);

    // The base class calls this in its constructor, too, before the fields of this class are set.
    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == ExporterSource)
        {
            EnableEvents(eventSource, EventLevel.Warning);
        }
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (logger is null || eventData.EventSource.Name != ExporterSource || !IsFailure(eventData))
        {
            return;
        }

        Interlocked.Increment(ref count);
        lock (gate)
        {
            if (loggedAt is { } at && clock.GetElapsedTime(at) < Period)
            {
                return;
            }

            loggedAt = clock.GetTimestamp();
        }

        NodeLog.TelemetryNotSent(logger, endpoint.ToString(), TextOf(eventData));
    }

    // For a collector that hangs, the exporter raises only warnings.
    private static bool IsFailure(EventWrittenEventArgs eventData) => eventData.Level <= EventLevel.Error
        || eventData.EventName is "RequestTimedOut" or "OperationUnexpectedlyCanceled" or "TransientHttpError";

    private static string TextOf(EventWrittenEventArgs eventData)
    {
        var text = eventData.Message is { } message
            ? string.Format(CultureInfo.InvariantCulture, message, [.. eventData.Payload ?? []])
            : eventData.EventName ?? "unknown";

        // The text of an exception contains its stack trace. Keep only the first line.
        var end = text.IndexOf('\n', StringComparison.Ordinal);
        return end < 0 ? text : text[..end].TrimEnd('\r');
    }
}
