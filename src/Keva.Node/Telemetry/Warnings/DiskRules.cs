using System.Globalization;
using Keva.Journal.Directories;
using Keva.Node.Base.Text;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if the disk takes long to make data durable, because every write of a user waits for it.</summary>
/// <param name="slow">The shortest duration that counts as slow.</param>
internal sealed class SlowDiskRule(TimeSpan slow) : IWarningRule
{
    // When the node starts, it probes the disk with small writes. Nothing else uses the disk then, so these writes should be faster than
    // the journal's transactions. So the disk counts as slow if the median probe write takes at least a quarter of the threshold for slow
    // transactions.
    private const int ProbeDivisor = 4;

    private static readonly TimeSpan ProbeValidity = TimeSpan.FromMinutes(1);

    // This rule runs periodically, and only one run sees a given slow transaction. Keep the warning for a while, so that people can notice
    // it.
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(30);

    private const string Hint =
        "Every write waits for this disk. Look for another program that uses it, a failing device or a throttled volume (iostat -x 1); "
        + "keep the working directory on a local SSD. If only this disk is slow, move the leaders away: keva cluster step-down NODE.";

    private TimeSpan? firstCheck;
    private (TimeSpan At, TimeSpan Took)? lastSlow;

    public string Code => "slow_disk";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        firstCheck ??= measurements.Now;
        if (measurements.Journal is { IsStalled: false, BusyFor: var busyFor } && busyFor >= slow)
        {
            return new Finding(
                string.Create(CultureInfo.InvariantCulture, $"The journal's disk has not answered for {busyFor.TotalSeconds:0.0} s."),
                Hint);
        }

        if (measurements.WorstSync >= slow)
        {
            lastSlow = (measurements.Now, measurements.WorstSync);
        }

        if (lastSlow is { } last && measurements.Now - last.At < Retention)
        {
            return new Finding(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"A write to the journal took {last.Took.TotalMilliseconds:0} ms; {slow.TotalMilliseconds:0} ms is slow."),
                Hint);
        }

        return measurements.ProbeMedian >= slow / ProbeDivisor && measurements.Now - firstCheck < ProbeValidity
            ? new Finding(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"When the node started, this disk needed {measurements.ProbeMedian.TotalMilliseconds:0} ms to store 4 KiB; "
                    + $"a good disk needs less than 5 ms."),
                Hint)
            : null;
    }
}

/// <summary>Warns if the journal accepts no writes.</summary>
internal sealed class FullDiskRule : IWarningRule
{
    public string Code => "disk_full";

    public Finding? Evaluate(NodeMeasurements measurements) => measurements.Journal is { IsStalled: true }
        ? new Finding(
            "The journal takes no writes: its disk is full or read-only, or its files were deleted. Reads through this node may fail, too. "
            + "The cluster takes writes as long as the disks of a majority do.",
            "Free space on the disk of the working directory, or mount it for writing. The node takes writes again by itself. "
            + "The node's log names a file that is missing.")
        : null;
}

/// <summary>Warns if the disk will soon be full.</summary>
/// <param name="minFreeBytes">The space that should be free, in bytes.</param>
internal sealed class LowDiskRule(long minFreeBytes) : IWarningRule
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public string Code => "disk_low";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        if (measurements.DiskPendingFor >= Timeout)
        {
            return new Finding(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The file system of the working directory has not answered for {measurements.DiskPendingFor.TotalSeconds:0} s."),
                "A network mount that is gone, or a device that fails, behaves like this: see the kernel's log (dmesg).");
        }

        return measurements.Disk is { } disk && disk.FreeBytes < minFreeBytes
            ? new Finding(
                $"{SizeText.InWholeMiB(disk.FreeBytes)} are free on the disk of the working directory; "
                + $"journal and checkpoint take {SizeText.InWholeMiB(disk.JournalBytes + disk.CheckpointBytes)}.",
                "Free space, or enlarge the disk: once the disk is full, this node takes no writes. "
                + "If checkpoints fail, the journal cannot shrink.")
            : null;
    }
}

/// <summary>Warns if the checkpoint cannot be read. The node cannot send such a checkpoint to other nodes.</summary>
internal sealed class DamagedCheckpointRule : IWarningRule
{
    public string Code => "checkpoint_damaged";

    public Finding? Evaluate(NodeMeasurements measurements) => measurements.CheckpointDamage is { } damage
        ? new Finding(
            $"The checkpoint cannot be read: {damage}",
            "This node still serves, but it cannot help another node to catch up, and it would not start again. "
            + $"Stop it, and check its disk. Then {NodeReplacement.Advice}.")
        : null;
}

/// <summary>Warns if the checkpoint cannot be written. The journal then grows.</summary>
internal sealed class CheckpointRule : IWarningRule
{
    public string Code => "checkpoint_failing";

    public Finding? Evaluate(NodeMeasurements measurements) => measurements.CheckpointFailures > 0
        ? new Finding(
            $"The checkpoint could not be written, {CountText.Of(measurements.CheckpointFailures, "time", "times in a row")}.",
            "Nothing is lost, but the journal is not trimmed and grows. The node's log says why; most often the disk is full.")
        : null;
}
