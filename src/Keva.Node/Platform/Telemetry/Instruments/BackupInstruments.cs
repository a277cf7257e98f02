using System.Diagnostics.Metrics;
using Keva.Api;

namespace Keva.Node.Platform.Telemetry.Instruments;

/// <summary>Metrics about scheduled backups.</summary>
internal static class BackupInstruments
{
    public static void Add(Meter meter, Func<BackupStatusModel?> status)
    {
        meter.CreateObservableGauge(
            "keva_backup_age_seconds",
            () => IfKnown(status()?.AgeSeconds),
            "s",
            "The age of this node's last complete scheduled backup. Missing if the node knows none.");
        meter.CreateObservableGauge(
            "keva_backup_interval_seconds",
            () => IfKnown(status()?.IntervalSeconds),
            "s",
            "The setting backup.interval. Missing without backup.directory.");
    }

    private static IEnumerable<Measurement<long>> IfKnown(long? value) => value is { } known ? [new Measurement<long>(known)] : [];
}
