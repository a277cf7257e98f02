namespace Keva.Node.Placement.Backups.Scheduled;

/// <summary>Decides which of a node's backups to delete.</summary>
internal static class BackupRetention
{
    public static long NextNumber(IEnumerable<BackupName> existing) => existing.Select(name => name.Number).DefaultIfEmpty().Max() + 1;

    /// <summary>
    /// Returns the files beyond the <paramref name="keep"/> most valuable ones, oldest first. The newest complete backup always stays. Next
    /// comes a later partial one, which has the latest keys of most groups. The other complete backups follow, and the other partial ones.
    /// </summary>
    public static IReadOnlyList<BackupName> Expired(IEnumerable<BackupName> files, int keep)
    {
        BackupName[] newestFirst = [.. files.Where(name => name.Extension != BackupName.Unfinished).OrderByDescending(name => name.Number)];
        var complete = newestFirst.Where(name => name.IsComplete).ToArray();
        var byValue = complete.Take(1).Union(newestFirst.Take(1)).Union(complete).Union(newestFirst);
        return [.. byValue.Skip(keep).OrderBy(name => name.Number)];
    }
}
