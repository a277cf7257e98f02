using Keva.Node.Backups.Schedule;

namespace Keva.Node.Backups.Changes;

/// <param name="Expired">The files to delete first.</param>
/// <param name="Bytes">How much new files may take afterwards.</param>
/// <param name="WantsBackup">Whether the changes since the newest backup take more than half of all room for changes.</param>
internal sealed record ChangeRoom(IReadOnlyList<ChangeFileName> Expired, long Bytes, bool WantsBackup);

/// <summary>Decides which of a node's change files to delete. The changes since the newest complete backup always stay.</summary>
internal static class ChangeRetention
{
    /// <summary>The number of the complete backup with which the file is deleted; 0 if that backup is gone.</summary>
    public static long BackupOf(ChangeFileName file, IEnumerable<BackupName> backups) => backups
        .Where(backup => backup.IsComplete && backup.Number <= file.Backup)
        .Select(backup => backup.Number)
        .DefaultIfEmpty()
        .Max();

    /// <summary>The change files that go with these backups. A file stays if it also continues an older backup that stays.</summary>
    public static IReadOnlyList<ChangeFileName> DeletedWith(IReadOnlyList<BackupName> expired, OwnFiles files)
    {
        List<ChangeFileName> deleted = [];
        HashSet<ulong> keptChains = [];
        foreach (var span in ByBackup(files))
        {
            if (expired.Any(backup => backup.Number == span.Key))
            {
                deleted.AddRange(span.Where(file => !keptChains.Contains(file.Chain)));
            }
            else
            {
                keptChains.UnionWith(span.Select(file => file.Chain));
            }
        }

        return deleted;
    }

    /// <summary>Frees room, by the changes of one backup at a time, oldest first. The backups themselves stay.</summary>
    /// <param name="maxBytes">The setting <c>backup.changes-max-bytes</c>.</param>
    /// <param name="freeBytes">What the disk may still take; null if that is unknown.</param>
    public static ChangeRoom Plan(OwnFiles files, long wantedBytes, long maxBytes, long? freeBytes)
    {
        var newest = files.Backups.Where(backup => backup.Key.IsComplete).OrderBy(backup => backup.Key.Number).LastOrDefault();
        var spans = ByBackup(files);
        var older = new Queue<IGrouping<long, ChangeFileName>>(spans.Where(span => span.Key < newest.Key?.Number));
        var total = files.Changes.Values.Sum();
        var olderBytes = older.SelectMany(span => span).Sum(file => files.Changes[file]);
        var current = total - olderBytes;

        List<ChangeFileName> expired = [];
        var freed = 0L;
        while (older.TryPeek(out var oldest) && (oldest.Key == 0 || RoomAfter(freed) < wantedBytes))
        {
            expired.AddRange(older.Dequeue());
            freed += oldest.Sum(file => files.Changes[file]);
        }

        return new ChangeRoom(expired, RoomAfter(freed), WantsBackup: current > Math.Max(0, RoomAfter(olderBytes)));

        // The next backup may have all that the newest one has, and all changes since. So a new change needs its room twice.
        long RoomAfter(long deleted) => Math.Min(
            maxBytes - total + deleted, ((freeBytes + deleted - (newest.Value * 5 / 4) - current) / 2) ?? long.MaxValue);
    }

    private static IGrouping<long, ChangeFileName>[] ByBackup(OwnFiles files)
    {
        var owners = files.Changes.Keys.DistinctBy(file => file.Backup)
            .ToDictionary(file => file.Backup, file => BackupOf(file, files.Backups.Keys));
        return [.. files.Changes.Keys.OrderBy(file => (file.Backup, file.Number)).GroupBy(file => owners[file.Backup])];
    }
}
