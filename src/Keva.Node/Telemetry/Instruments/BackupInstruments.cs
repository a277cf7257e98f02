using System.Diagnostics.Metrics;
using Keva.Api;

namespace Keva.Node.Telemetry.Instruments;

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
        meter.CreateObservableGauge(
            "keva_backup_changes_age_seconds",
            () => IfKnown(status()?.Changes?.AgeSeconds),
            "s",
            "How long ago this node's change files last had every write. Missing without backup.changes, and before the first backup.");
        meter.CreateObservableGauge(
            "keva_backup_changes_reach_seconds",
            () => IfKnown(status()?.Changes?.ReachSeconds),
            "s",
            "How far back this node's backups and change files can restore. Missing without backup.changes.");
        meter.CreateObservableGauge(
            "keva_backup_copy_age_seconds",
            () => (status()?.Followers ?? []).Where(follower => follower.AgeSeconds is not null)
                .Select(one => new Measurement<long>(one.AgeSeconds!.Value, KeyValuePair.Create("follower", (object?)one.Name))),
            "s",
            "The age of each follower's copy of the backups. Missing without backup.directory, and until the follower has a copy.");
    }

    private static IEnumerable<Measurement<long>> IfKnown(long? value) => value is { } known ? [new Measurement<long>(known)] : [];
}
