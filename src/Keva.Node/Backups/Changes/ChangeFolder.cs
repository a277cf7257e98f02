using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Node.Base.Text;

namespace Keva.Node.Backups.Changes;

/// <summary>Keeps a node's change files within their bounds, and knows how far back they reach.</summary>
/// <param name="findFreeBytes">Returns what the disk may still take; null if that is unknown. Runs on the directory's thread.</param>
internal sealed class ChangeFolder(BackupDirectory directory, string owner, long maxBytes, Func<long?> findFreeBytes)
{
    private const long MaxFileBytes = 64 << 20;

    // The backups up to this number have lost their changes.
    private long prunedThrough;

    private long halfOfBudget = long.MaxValue;

    public string Owner => owner;

    /// <summary>Null for a directory that the user has named.</summary>
    public BudgetKeeper? Budget { get; init; }

    /// <inheritdoc cref="ChangeRoom.WantsBackup"/>
    public bool WantsBackup { get; private set; }

    private long Limit => Math.Min(maxBytes, halfOfBudget);

    /// <summary>The files at the last listing.</summary>
    private OwnFiles Files { get; set; } = new(new Dictionary<BackupName, long>(), new Dictionary<ChangeFileName, long>());

    /// <summary>Gives a closed file its final name.</summary>
    public static void Finish(IBackupDisk disk, ChangeFileName file)
    {
        var finished = (file with { IsFinished = true }).ToString();
        disk.Rename(file.ToString(), finished);
        disk.SyncName(finished);
    }

    /// <summary>The time of the oldest backup that still has its changes; null if there is none.</summary>
    /// <param name="chainFrom">The first backup of the running chain. While the cluster is idle, its backups need no files.</param>
    public DateTimeOffset? FindOldest(long? chainFrom)
    {
        var oldestFile = Files.Changes.Keys.Where(file => file.Backup > prunedThrough).MinBy(file => file.Backup);
        var fromFiles = oldestFile is null ? long.MaxValue : ChangeRetention.BackupOf(oldestFile, Files.Backups.Keys);
        return FindOldestFrom(Math.Min(fromFiles, chainFrom ?? long.MaxValue));
    }

    /// <summary>Like <see cref="FindOldest"/>, among the backups from this number on.</summary>
    public DateTimeOffset? FindOldestFrom(long number) => Files.Backups.Keys
        .Where(backup => backup.IsComplete && backup.Number >= Math.Max(prunedThrough + 1, number))
        .MinBy(backup => backup.Number)?.Time;

    /// <summary>Returns how large a new file may become.</summary>
    /// <exception cref="IOException">There is no room for that many bytes, or the directory fails.</exception>
    public async Task<long> MakeRoomAsync(long bytes)
    {
        var room = await RefreshAsync(open: null, bytes);
        if (room >= bytes)
        {
            return Math.Max(bytes, Math.Min(room, Math.Min(MaxFileBytes, Limit / 8)));
        }

        var bound = Limit < maxBytes ? "their budget in the working directory" : "backup.changes-max-bytes";
        throw new IOException(
            $"the changes since the newest backup would exceed {bound} ({SizeText.Format(Limit)}), "
            + "or take the room that the next backup needs");
    }

    /// <summary>Finishes the files that an ended chain has left, and deletes old ones. Returns the room that is left.</summary>
    /// <param name="open">The file that is being written, if any.</param>
    public async Task<long> RefreshAsync(ChangeFileName? open, long wantedBytes = 1)
    {
        BudgetPlan? share = null;
        if (Budget is not null)
        {
            await directory.CallAsync(() => share = Budget.MakeRoom(owner, wantedBytes: 0), CancellationToken.None);
            halfOfBudget = share!.Budget / 2;
        }

        var listed = await directory.ListAsync(owner, CancellationToken.None);
        var changes = listed.Changes.ToDictionary();
        foreach (var left in listed.Changes.Keys.Where(file => !file.IsFinished && file != open))
        {
            await directory.CallAsync(() => Finish(directory.Disk, left), CancellationToken.None);
            changes.Remove(left);
            changes[left with { IsFinished = true }] = listed.Changes[left];
        }

        long? free = null;
        await directory.CallAsync(() => free = share?.Room ?? findFreeBytes(), CancellationToken.None);
        Files = listed with { Changes = changes };
        var room = ChangeRetention.Plan(Files, wantedBytes, Limit, free);
        await directory.DeleteAsync(room.Expired, CancellationToken.None);
        prunedThrough = room.Expired.Select(file => file.Backup).Append(prunedThrough).Max();
        WantsBackup = room.WantsBackup;
        return room.Bytes;
    }

    /// <summary>Deletes the files of a chain that has got no backup.</summary>
    public async Task DeleteChainAsync(ulong chain)
    {
        var listed = await directory.ListAsync(owner, CancellationToken.None);
        await directory.DeleteAsync(listed.Changes.Keys.Where(file => file.Chain == chain), CancellationToken.None);
    }
}
