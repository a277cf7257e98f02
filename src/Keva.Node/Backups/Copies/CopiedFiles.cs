using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;

namespace Keva.Node.Backups.Copies;

/// <summary>How much a follower keeps of each node.</summary>
internal sealed record CopyLimits(int Keep, long MaxChangeBytes);

/// <summary>
/// The files that a follower has of one node and one cluster. They are deleted only to make room for newer copies, and never because the
/// node lacks them.
/// </summary>
internal sealed class CopiedFiles(IBackupDisk disk, CopyLimits limits)
{
    public Dictionary<BackupName, StoredBackup> Backups { get; } = [];

    /// <summary>The backups from an earlier run. The copy does not count on them until they are read again.</summary>
    public HashSet<BackupName> Unchecked { get; } = [];

    /// <summary>The backups on their way, each with the bytes that have arrived.</summary>
    public Dictionary<BackupName, long> Unfinished { get; } = [];

    public Dictionary<(ulong Chain, long Number), ChangeFileCopy> Changes { get; } = [];

    public static async Task<CopiedFiles> ReadAsync(IBackupDisk disk, string owner, CopyLimits limits, CancellationToken cancellation)
    {
        var copied = new CopiedFiles(disk, limits);
        var found = OwnFiles.Of(disk.List(owner), owner);
        foreach (var (name, bytes) in found.Changes.OrderBy(file => file.Value))
        {
            copied.Changes[(name.Chain, name.Number)] = new ChangeFileCopy(name, bytes);
        }

        foreach (var (name, bytes) in found.Backups)
        {
            if (name.Extension == BackupName.Unfinished)
            {
                copied.Unfinished[name] = bytes;
            }
            else if (await TryReadAsync(disk, name, bytes, cancellation) is { } backup)
            {
                copied.Backups[name] = backup;
                copied.Unchecked.Add(name);
            }
        }

        return copied;
    }

    /// <summary>Forgets the files that somebody else has deleted or cut, so that they are copied again. Returns their names.</summary>
    public List<string> ForgetLost(string owner)
    {
        var present = disk.List(owner).ToDictionary(file => file.Name, file => file.Bytes, StringComparer.Ordinal);
        var backups = Backups.Where(backup => present.GetValueOrDefault(backup.Key.ToString()) < backup.Value.Bytes).ToList();
        var changes = Changes.Where(file => present.GetValueOrDefault(file.Value.Name.ToString()) < file.Value.Length).ToList();
        List<string> lost = [];
        foreach (var (name, _) in backups)
        {
            Backups.Remove(name);
            lost.Add(name.ToString());
        }

        foreach (var (id, copy) in changes)
        {
            Changes.Remove(id);
            lost.Add(copy.Name.ToString());
        }

        return lost;
    }

    /// <summary>The last backup that this change file continues; null if there is none.</summary>
    public BackupName? FindBackupOf(string chain, long file) => Backups
        .Where(backup => backup.Value.Description.Chain is { } link && link.Id == chain && link.File <= file)
        .OrderBy(backup => backup.Value.Description.Chain!.File)
        .LastOrDefault().Key;

    public BackupName? FindBackupOf(ChangeFileName file) => FindBackupOf(ChainLink.IdOf(file.Chain), file.Number);

    /// <summary>Whether this older backup would stay.</summary>
    public bool HasRoomFor(BackupName backup) => Backups.Count < limits.Keep || Backups.Keys.Any(other => other.Time < backup.Time);

    public bool HasRoomFor(long changeBytes) => Changes.Values.Sum(file => file.Length) + changeBytes <= limits.MaxChangeBytes;

    /// <summary>Applies a node's own rules to the copies. Returns the names of the deleted files.</summary>
    /// <param name="newest">This backup stays, whatever its time says.</param>
    /// <param name="isLive">Whether a change file may still get its backup.</param>
    public List<string> Prune(TimeSpan interval, BackupName? newest, Func<ChangeFileName, bool> isLive)
    {
        // The numbers of a replaced node begin anew, so the copies get numbers of their own.
        var ranks = Backups.Keys.OrderBy(name => (name == newest, name.Time, name.Number)).Index()
            .ToDictionary(one => one.Item, one => one.Item with { Number = one.Index + 1 });
        var descriptions = Backups.ToDictionary(backup => ranks[backup.Key], backup => backup.Value.Description);
        var irreplaceable = BackupRetention.Irreplaceable(descriptions);
        var expired = BackupRetention.Expired(Renumbered(), limits.Keep, interval).Except(irreplaceable).ToHashSet();
        List<string> deleted = [];
        foreach (var name in ranks.Keys.Where(name => expired.Contains(ranks[name]) && name != newest))
        {
            Delete(name.ToString());
            Backups.Remove(name);
            Unchecked.Remove(name);
        }

        foreach (var file in ChangeRetention.Plan(Renumbered(), wantedBytes: 1, limits.MaxChangeBytes, disk.FindFreeBytes()).Expired)
        {
            Delete(Changes[(file.Chain, file.Number)].Name.ToString());
            Changes.Remove((file.Chain, file.Number));
        }

        return deleted;

        void Delete(string name)
        {
            disk.Delete(name);
            deleted.Add(name);
        }

        OwnFiles Renumbered()
        {
            var backups = Backups.ToDictionary(backup => ranks[backup.Key], backup => backup.Value.Bytes);
            Dictionary<ChangeFileName, long> changes = [];
            foreach (var file in Changes.Values)
            {
                var rank = FindBackupOf(file.Name) is { } backup ? ranks[backup].Number : 0;
                if (rank > 0 || !isLive(file.Name))
                {
                    changes.Add(file.Name with { Backup = rank }, file.Length);
                }
            }

            return new OwnFiles(backups, changes);
        }
    }

    /// <summary>A damaged backup counts as missing, so it is copied again.</summary>
    private static async Task<StoredBackup?> TryReadAsync(IBackupDisk disk, BackupName name, long bytes, CancellationToken cancellation)
    {
        try
        {
            return await BackupCatalog.ReadBackupAsync(disk, name.ToString(), bytes, cancellation);
        }
        catch (BackupException)
        {
            return null;
        }
    }
}
