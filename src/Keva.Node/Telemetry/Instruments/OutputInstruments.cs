using System.Diagnostics.Metrics;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>The metrics about lost log lines and lost telemetry.</summary>
internal static class OutputInstruments
{
    public static void Add(Meter meter, Func<long> droppedLines, Func<long> exportErrors)
    {
        meter.CreateObservableCounter(
            "keva_log_dropped_lines_total", droppedLines, description: "Log lines that were dropped, because nobody read them in time.");
        meter.CreateObservableCounter(
            "keva_telemetry_export_errors_total", exportErrors, description: "Errors while sending telemetry to the collector.");
    }
}
