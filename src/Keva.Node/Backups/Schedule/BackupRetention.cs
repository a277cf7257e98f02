using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Files;

namespace Keva.Node.Backups.Schedule;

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
    /// node that restarts again and again would replace a day of backups within minutes. Of the backups that are close together, the one
    /// with the fewest changes goes first. So the changes just before such a crash loop stay.
    /// </summary>
    public static IReadOnlyList<BackupName> Expired(OwnFiles files, int keep, TimeSpan interval)
    {
        List<BackupName> left = [.. files.Backups.Keys.Where(name => name.Extension != BackupName.Unfinished).OrderBy(name => name.Number)];
        List<BackupName> crowding = [];
        while (left.Count > keep && FindClosePairs(left, interval) is var pairs && pairs.Length > keep / 4)
        {
            var close = pairs.Select(pair => pair.Later).Union(pairs.Select(pair => pair.Earlier));
            crowding.Add(close.Except([left.Last(name => name.IsComplete)]).MinBy(LossOf)!);
            left.Remove(crowding[^1]);
        }

        return [.. crowding, .. Expired(left, keep)];

        // A change file covers up to a minute.
        (int Files, long Bytes) LossOf(BackupName backup)
        {
            var lost = ChangeRetention.DeletedWith([.. crowding, backup], files);
            return (lost.Count, lost.Sum(file => files.Changes[file]));
        }
    }

    /// <summary>
    /// The partial backups that stay even if they have expired, because each has a space or a part that all later backups lack. That
    /// group may be lost, and then no other file has its newest state.
    /// </summary>
    public static IEnumerable<BackupName> Irreplaceable(IReadOnlyDictionary<BackupName, BackupDescription> backups)
    {
        List<BackupDescription> later = [];
        var newestFirst = backups.OrderByDescending(backup => backup.Key.Number);
        foreach (var (name, description) in newestFirst.TakeWhile(backup => !backup.Key.IsComplete))
        {
            if (description.HasGroupMissingFrom(later))
            {
                yield return name;
            }

            later.Add(description);
        }
    }

    /// <summary>The complete backups that came soon after each other.</summary>
    private static (BackupName Earlier, BackupName Later)[] FindClosePairs(List<BackupName> oldestFirst, TimeSpan interval)
    {
        var complete = oldestFirst.Where(name => name.IsComplete).ToArray();
        return [.. complete.Zip(complete.Skip(1)).Where(pair => (pair.Second.Time - pair.First.Time).Duration() < interval * 0.75)];
    }
}
