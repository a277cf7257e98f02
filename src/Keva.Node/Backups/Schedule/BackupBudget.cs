using Keva.Node.Backups.Changes;
using Keva.Node.Telemetry.Measuring;

namespace Keva.Node.Backups.Schedule;

/// <param name="Expired">The files to delete, in this order.</param>
/// <param name="Budget">The most that all backups and changes may take.</param>
/// <param name="Room">How much new files may take after the deletions. Negative if the files that stay exceed the budget.</param>
internal sealed record BudgetPlan(IReadOnlyList<string> Expired, long Budget, long Room)
{
    /// <summary>Whether the newest backup and its changes are deleted, too.</summary>
    public bool DeletesAll { get; init; }
}

/// <summary>
/// Decides how much the backups and changes in a working directory may take, and which of them give way. The budget follows the data, and
/// leaves a reserve on the disk. Half of the budget is for backups, and half for changes.
/// </summary>
internal sealed class BackupBudget
{
    private const long MinBytes = 1L << 30;
    private const int TimesData = 16;

    // Each item is a backup with its changes. The least valuable one comes first.
    private readonly List<Item> older = [];
    private readonly List<Item> newest = [];
    private readonly DiskUsage? disk;
    private readonly long reserve;
    private readonly long usedBytes;
    private readonly long budget;

    // So many of the older items are a former cluster's, and have outlived a whole round of the present cluster's backups.
    private readonly int outdatedCount;

    /// <param name="files">The files whose names begin with the node's name.</param>
    /// <param name="owner">The node's name and the id of its present cluster.</param>
    /// <param name="disk">Null if the disk's usage is unknown.</param>
    /// <param name="lowDiskBytes">The setting <c>warnings.low-disk-bytes</c>.</param>
    /// <param name="keep">The setting <c>backup.keep</c>.</param>
    public BackupBudget(IReadOnlyList<(string Name, long Bytes)> files, string owner, DiskUsage? disk, long lowDiskBytes, int keep)
    {
        this.disk = disk;
        var own = OwnFiles.Of(files, owner);
        var largestBackup = own.Backups.Values.DefaultIfEmpty().Max();

        // A repair or a restore changes the cluster's id. Nothing else would ever delete the files with the former id.
        foreach (var former in FormerOwners(files, owner).Select(name => OwnFiles.Of(files, name)))
        {
            largestBackup = Math.Max(largestBackup, former.Backups.Values.DefaultIfEmpty().Max());
            older.AddRange(ItemsOf(former).Select(item => item with { BackupBytes = item.Bytes }));
        }

        older.Sort((one, other) => Nullable.Compare(one.Backup?.Time, other.Backup?.Time));
        outdatedCount = own.Backups.Keys.Count(backup => backup.IsComplete) >= keep ? older.Count : 0;
        AddOwn(own);
        usedBytes = older.Concat(newest).Sum(item => item.Bytes) + own.Backups.Where(IsUnfinished).Sum(backup => backup.Value);

        // The largest backup counts, so that deleting all keys by mistake does not shrink the budget.
        budget = Math.Max(MinBytes, TimesData * Math.Max(largestBackup, disk?.CheckpointBytes ?? 0));
        if (disk is not null)
        {
            reserve = ReserveOn(disk, lowDiskBytes);
            budget = Math.Clamp(disk.FreeBytes + usedBytes - reserve, 0, budget);
        }
    }

    /// <summary>The free space that the node needs for itself. A small disk gets backups, too, although it is always low.</summary>
    public static long ReserveOn(DiskUsage disk, long lowDiskBytes) =>
        new JournalReserve(Math.Min(lowDiskBytes, disk.SizeBytes / 4)).BytesFor(disk);

    /// <summary>Deletes the oldest backups with their changes, until this many more bytes fit. The newest backup stays.</summary>
    public BudgetPlan MakeRoom(long wantedBytes)
    {
        List<string> expired = [];
        var used = usedBytes;
        var backupBytes = older.Concat(newest).Sum(item => item.BackupBytes);
        foreach (var (index, item) in older.Index())
        {
            if (index >= outdatedCount && backupBytes <= budget / 2 && used + wantedBytes <= budget)
            {
                break;
            }

            expired.AddRange(item.Names);
            used -= item.Bytes;
            backupBytes -= item.BackupBytes;
        }

        return new BudgetPlan(expired, budget, budget - used);
    }

    /// <summary>
    /// Like <see cref="MakeRoom"/>. But the newest backup goes, too, if the node has used half of its reserve, or if the next backup fits
    /// only in its place.
    /// </summary>
    /// <param name="wasRefused">Whether the last attempt at a backup has found no room.</param>
    public BudgetPlan GiveWay(bool wasRefused)
    {
        var olderBytes = older.Sum(item => item.Bytes);
        var isDiskFilling = disk?.FreeBytes + olderBytes < reserve / 2;
        var roomBesideNewest = budget - (usedBytes - olderBytes);

        // With spread keys, a backup is larger than this node's checkpoints.
        var nextBytes = newest.Select(item => item.BackupBytes).Append(disk?.CheckpointBytes ?? 0).Max();
        var fitsOnlyAlone = wasRefused && nextBytes > roomBesideNewest && nextBytes <= budget;
        if (newest.Count == 0 || !(isDiskFilling || fitsOnlyAlone))
        {
            return MakeRoom(wantedBytes: 0);
        }

        return new BudgetPlan([.. older.Concat(newest).SelectMany(item => item.Names)], budget, budget) { DeletesAll = true };
    }

    private static bool IsUnfinished(KeyValuePair<BackupName, long> backup) => backup.Key.Extension == BackupName.Unfinished;

    private static IEnumerable<string> FormerOwners(IReadOnlyList<(string Name, long Bytes)> files, string owner)
    {
        var node = owner[..(owner.LastIndexOf('-') + 1)];
        return files.Select(file => file.Name)
            .Where(name => name.StartsWith(node, StringComparison.Ordinal) && name.IndexOf('-', node.Length) == owner.Length)
            .Select(name => name[..owner.Length])
            .Where(other => other != owner)
            .Distinct(StringComparer.Ordinal);
    }

    /// <summary>Oldest first. The changes without a backup are an item of their own.</summary>
    private static IEnumerable<Item> ItemsOf(OwnFiles files)
    {
        var changes = files.Changes.OrderByDescending(file => (file.Key.Backup, file.Key.Number))
            .ToLookup(file => ChangeRetention.BackupOf(file.Key, files.Backups.Keys));
        if (changes.Contains(0))
        {
            yield return new Item(Backup: null, [.. changes[0].Select(file => file.Key.ToString())], changes[0].Sum(file => file.Value), 0);
        }

        foreach (var (backup, bytes) in files.Backups.OrderBy(file => file.Key.Number))
        {
            // The changes come first, so that a crash leaves none without their backup.
            var own = backup.IsComplete ? changes[backup.Number] : [];
            string[] names = [.. own.Select(file => file.Key.ToString()), backup.ToString()];
            yield return new Item(backup, names, bytes + own.Sum(file => file.Value), bytes);
        }
    }

    /// <summary>The newest items are the last complete backup and a later partial one, or the changes that await a backup.</summary>
    private void AddOwn(OwnFiles own)
    {
        var items = ItemsOf(own).Where(item => item.Backup?.Extension != BackupName.Unfinished).ToList();
        var complete = items.FindLast(item => item.Backup is { IsComplete: true }) ?? items.Find(item => item.Backup is null);
        foreach (var item in items)
        {
            (item == complete || item == items[^1] ? newest : older).Add(item);
        }
    }

    /// <param name="BackupBytes">What counts towards the backups' half of the budget.</param>
    private sealed record Item(BackupName? Backup, string[] Names, long Bytes, long BackupBytes);
}
