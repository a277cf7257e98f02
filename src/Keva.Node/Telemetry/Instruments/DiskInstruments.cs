using System.Diagnostics.Metrics;
using Keva.Journal;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Telemetry.Measuring;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>
/// The metrics <c>keva_disk_…</c> and <c>keva_snapshot_…</c>: the journal, the checkpoint, the disk, and snapshots for other nodes.
/// </summary>
internal sealed class DiskInstruments
{
    private static readonly double[] JournalBounds =
        [0.0001, 0.00025, 0.0005, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1.024, 2.048, 4.096, 8.192];

    private static readonly double[] CheckpointBounds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

    public DiskInstruments(Meter meter, TimeProvider clock)
    {
        Journal = new JournalLatency(meter.Seconds(
            "keva_disk_journal_fsync_duration_seconds",
            "How long a transaction of the journal takes: the write and its fsync.",
            JournalBounds));
        Checkpoints = new CheckpointMetrics(
            meter.Seconds(
                "keva_disk_checkpoint_duration_seconds",
                "How long it takes to write the changed keys to the checkpoint.",
                CheckpointBounds),
            clock);
    }

    public JournalLatency Journal { get; }

    public CheckpointMetrics Checkpoints { get; }

    public SnapshotCounts Snapshots { get; } = new();

    /// <summary>The median time of a small durable write when the node started; zero if it is unknown.</summary>
    public TimeSpan ProbeMedian { get; set; }

    /// <param name="meter">The meter to which the instruments are added.</param>
    /// <param name="journal">The journal's own counters; null before it is open.</param>
    /// <param name="store">The statistics of the store and its checkpoint.</param>
    /// <param name="disk">Knows how full the disk is.</param>
    public void Add(Meter meter, Func<JournalStatistics?> journal, StoreStatistics store, DiskGauge disk)
    {
        AddJournal(meter, journal, disk);
        AddCheckpoint(meter, store, disk);
        AddSnapshots(meter);
        meter.CreateObservableGauge(
            "keva_disk_free_bytes",
            () => MeasureIfKnown(disk, usage => usage.FreeBytes),
            "By",
            "Free space on the disk of the working directory.");
        meter.CreateObservableGauge(
            "keva_disk_size_bytes",
            () => MeasureIfKnown(disk, usage => usage.SizeBytes),
            "By",
            "Size of the disk of the working directory.");
        meter.CreateObservableGauge(
            "keva_disk_probe_duration_seconds",
            () => ProbeMedian.TotalSeconds,
            "s",
            "Median time of a few small writes with fsync when the node started.");
    }

    private static void AddJournal(Meter meter, Func<JournalStatistics?> journal, DiskGauge disk)
    {
        meter.CreateObservableCounter(
            "keva_disk_journal_commits_total", () => journal()?.Commits ?? 0, description: "Transactions of the journal.");
        meter.CreateObservableCounter(
            "keva_disk_journal_writes_total",
            () => journal()?.Writes ?? 0,
            description: "Write requests that the journal has stored on the disk. One transaction can store many.");
        meter.CreateObservableCounter(
            "keva_disk_journal_rows_total", () => journal()?.Rows ?? 0, description: "Rows that the journal wrote.");
        meter.CreateObservableCounter(
            "keva_disk_journal_rows_deleted_total",
            () => journal()?.RowsDeleted ?? 0,
            description: "Rows that the journal deleted because a checkpoint contains them.");
        meter.CreateObservableCounter(
            "keva_disk_journal_written_bytes_total",
            () => journal()?.PayloadBytes ?? 0,
            "By",
            "Bytes of log entries that the journal wrote, without the overhead of the database.");
        meter.CreateObservableGauge(
            "keva_disk_journal_queue_depth",
            () => (long)(journal()?.QueueDepth ?? 0),
            description: "Write requests that wait for the journal.");
        meter.CreateObservableGauge(
            "keva_disk_journal_stalled",
            () => Measure.Flag(journal()?.IsStalled ?? false),
            description: "1 while the journal cannot write because the disk is full or read-only.");
        meter.CreateObservableGauge(
            "keva_disk_journal_bytes", () => MeasureIfKnown(disk, usage => usage.JournalBytes), "By", "Size of the journal's files.");
    }

    private void AddCheckpoint(Meter meter, StoreStatistics store, DiskGauge disk)
    {
        meter.CreateObservableCounter(
            "keva_disk_checkpoint_failures_total",
            () => Checkpoints.Failures,
            description: "How often the checkpoint could not be written. The node tries again.");
        meter.CreateObservableCounter(
            "keva_disk_checkpoint_keys_written_total", () => Checkpoints.WrittenKeys, description: "Keys written to the checkpoint.");
        meter.CreateObservableGauge(
            "keva_disk_checkpoint_age_seconds",
            () => Checkpoints.Age.TotalSeconds,
            "s",
            "Time since the checkpoint was last written. Without changes, the node does not write it.");
        meter.CreateObservableGauge(
            "keva_disk_checkpoint_lag_entries",
            () => Math.Max(0, store.AppliedIndex - store.CheckpointIndex),
            description: "Applied log entries that the checkpoint lacks. A restart replays them.");
        meter.CreateObservableGauge(
            "keva_disk_checkpoint_bytes",
            () => MeasureIfKnown(disk, usage => usage.CheckpointBytes),
            "By",
            "Size of the checkpoint's files.");
    }

    private void AddSnapshots(Meter meter)
    {
        meter.CreateObservableCounter(
            "keva_snapshot_sends_total",
            () => Snapshots.SendsStarted,
            description: "Snapshots that this node began to send to nodes that lag too far behind.");
        meter.CreateObservableCounter(
            "keva_snapshot_sends_failed_total",
            () => Snapshots.SendsFailed,
            description: "Snapshots that this node could not read, and so did not send to the end.");
        meter.CreateObservableGauge(
            "keva_snapshot_sends_open", () => Snapshots.SendsOpen, description: "Snapshots that this node is sending.");
        meter.CreateObservableCounter(
            "keva_snapshot_chunks_read_total",
            () => Snapshots.ChunksRead,
            description: "Chunks of snapshots that this node read to send them.");
        meter.CreateObservableCounter(
            "keva_snapshot_receives_total", () => Snapshots.ReceivesStarted, description: "Snapshots that this node began to receive.");
        meter.CreateObservableCounter(
            "keva_snapshot_receives_installed_total",
            () => Snapshots.ReceivesInstalled,
            description: "Snapshots that replaced the data of this node.");
        meter.CreateObservableCounter(
            "keva_snapshot_receives_failed_total",
            () => Snapshots.ReceivesFailed,
            description: "Snapshots that this node could not store on its disk.");
    }

    private static IEnumerable<Measurement<long>> MeasureIfKnown(DiskGauge disk, Func<DiskUsage, long> number) =>
        disk.Latest is { } usage ? [new Measurement<long>(number(usage))] : [];
}
