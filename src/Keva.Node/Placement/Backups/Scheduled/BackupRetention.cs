namespace Keva.Node.Placement.Backups.Scheduled;

/// <summary>Decides which of a node's backups to delete.</summary>
internal static class BackupRetention
{
    public static long NextNumber(IEnumerable<BackupName> existing) => existing.Select(name => name.Number).DefaultIfEmpty().Max() + 1;

    /// <summary>Returns the files that precede the newest <paramref name="keep"/> complete backups, oldest first.</summary>
    /// <param name="earlier">The owner's files from before the new backup.</param>
    /// <param name="written">The new backup. If it is partial, it replaces nothing.</param>
    public static IReadOnlyList<BackupName> Expired(IReadOnlyList<BackupName> earlier, BackupName written, int keep)
    {
        var complete = earlier.Append(written).Where(name => name.IsComplete).OrderByDescending(name => name.Number);
        return written.IsComplete && complete.ElementAtOrDefault(keep - 1) is { } oldestKept
            ? [.. earlier.Where(name => name.Number < oldestKept.Number).OrderBy(name => name.Number)]
            : [];
    }
}
