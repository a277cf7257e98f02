namespace Keva.Node.Recovery.Scheduled;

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

    /// <summary>
    /// Like the other overload, for a node that also writes backups out of turn. These may take only a quarter of the places. Otherwise a
    /// node that restarts again and again would replace a day of backups within minutes.
    /// </summary>
    public static IReadOnlyList<BackupName> Expired(IEnumerable<BackupName> files, int keep, TimeSpan interval)
    {
        List<BackupName> left = [.. files.Where(name => name.Extension != BackupName.Unfinished).OrderBy(name => name.Number)];
        List<BackupName> crowding = [];
        while (left.Count > keep && FindCrowded(left, interval) is var crowded && crowded.Length > Math.Max(1, keep / 4))
        {
            crowding.Add(crowded[0]);
            left.Remove(crowded[0]);
        }

        return [.. crowding, .. Expired(left, keep)];
    }

    /// <summary>The complete backups, except the newest, that came soon after the one before.</summary>
    private static BackupName[] FindCrowded(List<BackupName> oldestFirst, TimeSpan interval)
    {
        var complete = oldestFirst.Where(name => name.IsComplete).SkipLast(1).ToArray();
        return
        [
            .. complete.Zip(complete.Skip(1))
                .Where(pair => (pair.Second.Time - pair.First.Time).Duration() < interval * 0.75)
                .Select(pair => pair.Second),
        ];
    }
}
