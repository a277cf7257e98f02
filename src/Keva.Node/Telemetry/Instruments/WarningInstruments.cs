using System.Diagnostics.Metrics;
using Keva.Node.Telemetry.Warnings;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>
/// The metrics <c>keva_warning…</c>, and the counters of clock jumps and process pauses, which the warning rules detect.
/// </summary>
internal static class WarningInstruments
{
    public static void Add(Meter meter, WarningRegistry registry, ClockJumpRule clock, PauseRule pauses)
    {
        meter.CreateObservableGauge(
            "keva_warning_active", () => Active(registry), description: "1 while GET /v1/warnings shows the warning.");
        meter.CreateObservableCounter(
            "keva_warnings_total",
            () => registry.Raised.Select(warning => Measure.Tagged(warning.Value, "code", warning.Key)),
            description: "How often a warning began.");
        meter.CreateObservableCounter(
            "keva_clock_jumps_total", () => clock.Jumps, description: "How often the machine's clock jumped by a second or more.");
        meter.CreateObservableCounter(
            "keva_process_pauses_total", () => pauses.Pauses, description: "How often this process paused for two seconds or more.");
    }

    private static IEnumerable<Measurement<long>> Active(WarningRegistry registry)
    {
        var active = registry.Current.Select(warning => warning.Code).ToHashSet(StringComparer.Ordinal);
        return registry.Raised.Keys.Select(code => Measure.Tagged(Measure.Flag(active.Contains(code)), "code", code));
    }
}
