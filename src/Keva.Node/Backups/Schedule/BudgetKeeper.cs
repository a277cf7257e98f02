using Keva.Node.Backups.Transfer;
using Keva.Node.Base.Text;
using Keva.Node.Telemetry.Measuring;

namespace Keva.Node.Backups.Schedule;

/// <summary>Carries out what a <see cref="BackupBudget"/> decides. Call its methods only on a thread of the directory.</summary>
/// <param name="keep">The setting <c>backup.keep</c>.</param>
internal sealed class BudgetKeeper(IBackupDisk disk, BackupPorts ports, int keep)
{
    private volatile bool wasRefused;

    /// <inheritdoc cref="BackupBudget.MakeRoom"/>
    public BudgetPlan MakeRoom(string owner, long wantedBytes) => CarryOut(Measure(owner).MakeRoom(wantedBytes));

    /// <summary>Returns why a backup must not write this many more bytes; null if it may.</summary>
    public string? RefuseBackup(string owner, long bytes)
    {
        var plan = MakeRoom(owner, bytes);
        wasRefused = plan.Room < bytes;
        return wasRefused
            ? $"the disk of the working directory leaves only {SizeText.Format(plan.Budget)} for backups. "
                + "Enlarge that disk, or name another one in backup.directory"
            : null;
    }

    /// <summary>Frees space if the node, or another program, has taken some. Returns null if the disk has enough.</summary>
    public BudgetPlan? GiveWay(string owner)
    {
        // Listing the files costs much more than measuring the disk.
        var isLow = QueryDisk() is { } usage && usage.FreeBytes < BackupBudget.ReserveOn(usage, ports.LowDiskBytes);
        if (!isLow && !wasRefused)
        {
            return null;
        }

        var plan = CarryOut(Measure(owner).GiveWay(wasRefused));
        wasRefused = false;
        return plan;
    }

    // Some file systems report no sizes.
    private DiskUsage? QueryDisk() => ports.QueryJournalDisk() is { SizeBytes: > 0 } usage ? usage : null;

    private BackupBudget Measure(string owner) => new(disk.List(prefix: ""), owner, QueryDisk(), ports.LowDiskBytes, keep);

    private BudgetPlan CarryOut(BudgetPlan plan)
    {
        foreach (var name in plan.Expired)
        {
            disk.Delete(name);
        }

        return plan;
    }
}
