using System.Globalization;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if the node's log takes no lines, or has lost some.</summary>
internal sealed class BlockedLogRule : IWarningRule
{
    private const string Hint = "The node serves as usual, and needs no restart. Check the program that reads its standard error, "
        + "or the logger of the application that embeds the node.";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly RecentIncrease drops = new(TimeSpan.FromMinutes(1));

    public string Code => "log_blocked";

    public Finding? Evaluate(NodeMeasurements measurements) =>
        drops.Update(measurements.DroppedLogLines, measurements.Now) || measurements.LogBlockedFor >= Timeout
            ? new Finding(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"This node's log is read too slowly, or not at all. Lines dropped so far: {measurements.DroppedLogLines}."),
                Hint)
            : null;
}

/// <summary>Warns if the collector does not take the node's telemetry.</summary>
internal sealed class TelemetryExportRule : IWarningRule
{
    // An idle node exports only once a minute.
    private readonly RecentIncrease failures = new(TimeSpan.FromSeconds(90));

    public string Code => "telemetry_not_sent";

    public Finding? Evaluate(NodeMeasurements measurements) => failures.Update(measurements.ExportErrors, measurements.Now)
        ? new Finding(
            "This node could not send telemetry to its collector, and has dropped it.",
            "The node serves as usual. Check the collector at telemetry.otlp-endpoint. The node's log has the reason.")
        : null;
}

/// <summary>Tells whether a counter has grown within the last period.</summary>
internal sealed class RecentIncrease(TimeSpan period)
{
    private long last;
    private TimeSpan? grewAt;

    public bool Update(long count, TimeSpan now)
    {
        grewAt = count > last ? now : grewAt;
        last = count;
        return now - grewAt < period;
    }
}
