using Keva.Node.Base.Text;
using Keva.Node.Telemetry.Measuring;

namespace Keva.Node.Backups.Schedule;

/// <summary>Decides whether one backup may continue, or must stop to leave space for the journal.</summary>
/// <remarks>
/// Paths and device numbers do not tell whether two directories share their space: think of bind mounts and ZFS pools. But if they do, both
/// run low together. So a backup to a roomy disk continues even if the journal's disk is low, when a backup is needed most.
/// </remarks>
/// <param name="lowDiskBytes">The setting <c>warnings.low-disk-bytes</c>.</param>
internal sealed class JournalReserve(long lowDiskBytes)
{
    private const long MinBytes = 64 << 20;

    private long? freeAtStart;

    /// <summary>Returns why the backup must not write this many more bytes; null if it may.</summary>
    /// <param name="journal">The disk of the working directory; null if its usage is unknown.</param>
    /// <param name="targetFreeBytes">The free space in the backup directory; null if it is unknown.</param>
    public string? Refuse(long bytes, DiskUsage? journal, long? targetFreeBytes)
    {
        var reserve = BytesFor(journal);
        var free = journal?.FreeBytes ?? 0;
        freeAtStart ??= free;

        // Even a backup to another disk takes space here: the checkpoint's write-ahead log grows while a snapshot is open.
        var isTakingSpace = targetFreeBytes - bytes < reserve || free < freeAtStart / 2;
        return free - bytes < reserve && isTakingSpace
            ? $"the journal's disk has {SizeText.Format(free)} free, and a backup must leave {SizeText.Format(reserve)}"
            : null;
    }

    /// <summary>How many more bytes the backup directory may take; null if that is unknown.</summary>
    public long? FindRoom(DiskUsage? journal, long? targetFreeBytes) =>
        targetFreeBytes is { } free ? Math.Min(free, Math.Max(free, journal?.FreeBytes ?? 0) - BytesFor(journal)) : null;

    /// <summary>The free space that the node needs. A node that receives a snapshot has a checkpoint twice.</summary>
    public long BytesFor(DiskUsage? journal) =>
        Math.Max(lowDiskBytes, MinBytes) + (journal is null ? 0 : journal.JournalBytes + journal.CheckpointBytes);
}
