using Keva.Api;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Node.Base.Text;

namespace Keva.Node.Backups.Copies;

/// <summary>The copy has every write that was answered before this timestamp. Its latest state has at least this revision.</summary>
internal sealed record SafePoint(string ClusterId, long Revision, long Timestamp);

/// <summary>Copies the files of one node: first the latest changes, then the newest backup, and then older files.</summary>
/// <param name="log">Gets a line for each copied backup.</param>
internal sealed class NodeCopy(CopiedFiles files, IBackupDisk disk, TimeProvider clock, Action<string> log) : IDisposable
{
    private static readonly TimeSpan TurnTime = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxListingAge = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan InventoryInterval = TimeSpan.FromSeconds(5);

    private readonly byte[] buffer = new byte[BackupFiles.MaxChunkBytes];

    // The node still has these files, but the follower has deleted them, or has found them damaged.
    private readonly HashSet<string> unwanted = new(StringComparer.Ordinal);
    private readonly Dictionary<BackupName, string> damaged = [];
    private NodeListing? listing;
    private long listedAllAt;
    private long inventoryAt = clock.GetTimestamp();
    private BackupCopy? incoming;
    private bool needsTidying = true;

    /// <summary>The lowest number that the next list needs.</summary>
    public long From => listing?.Newest ?? 0;

    public int Backups { get; private set; } = files.Backups.Count;

    /// <summary>Grows with each change of the local files.</summary>
    public long Version { get; private set; }

    public SafePoint? Safe { get; private set; }

    /// <summary>Null unless a backup is on its way.</summary>
    public string? Progress => incoming?.Progress;

    /// <summary>Why the node's latest files are useless; null unless they are.</summary>
    public string? Damage { get; private set; }

    /// <summary>The node's newest complete backup that the copy has.</summary>
    private BackupName? Base { get; set; }

    /// <summary>Copies for about a second. Returns whether more is waiting.</summary>
    /// <param name="recent">A list that begins at <see cref="From"/> or earlier.</param>
    /// <param name="withHistory">Whether to copy older files, too.</param>
    public async Task<bool> StepAsync(IBackupFiles source, NodeListing recent, bool withHistory, CancellationToken cancellation)
    {
        ForgetLostFiles(BackupFiles.OwnerOf(recent.State));
        listing = await ListAsync(source, recent, cancellation);
        var hasMore = await TakeTurnAsync(source, download => CopyChangesAsync(download, IsLive), cancellation);
        NoteSafe();
        hasMore |= await TakeTurnAsync(source, download => CopyBackupsAndHistoryAsync(download, withHistory), cancellation);
        NoteSafe();
        return hasMore;
    }

    /// <summary>Gives whole change files their final names, and deletes what the limits do not allow.</summary>
    public void Tidy()
    {
        if (!needsTidying || listing is null)
        {
            return;
        }

        foreach (var file in files.Changes.Values.Where(file => file is { IsWhole: true, Name.IsFinished: false }))
        {
            file.Finish(disk);
            Version++;
        }

        var listed = listing.Files.Backups.Keys.Select(name => name with { Extension = BackupName.Unfinished });
        foreach (var abandoned in files.Unfinished.Keys.Except(listed).ToArray())
        {
            disk.Delete(abandoned.ToString());
            files.Unfinished.Remove(abandoned);
        }

        var coming = MissingBackups(withHistory: true).Select(name => name.Number).ToHashSet();
        var live = listing.Files.Changes.Keys.Where(file => IsLive(file) || coming.Contains(file.Backup))
            .Select(file => (file.Chain, file.Number))
            .ToHashSet();
        var interval = TimeSpan.FromSeconds(Math.Clamp(listing.State.IntervalSeconds, 1, int.MaxValue));
        unwanted.UnionWith(files.Prune(interval, Base, file => live.Contains((file.Chain, file.Number))));
        Backups = files.Backups.Count;
        needsTidying = false;
    }

    public void Dispose() => incoming?.Dispose();

    private bool IsLive(ChangeFileName file) => file.Backup >= (Base?.Number ?? listing!.Newest);

    private bool IsWanted(ChangeFileName file) =>
        !unwanted.Contains(file.ToString()) && files.FindBackupOf(file) is not null && files.HasRoomFor(listing!.Files.Changes[file]);

    private void ForgetLostFiles(string owner)
    {
        if (clock.GetElapsedTime(inventoryAt) < InventoryInterval)
        {
            return;
        }

        var lost = files.ForgetLost(owner);
        if (lost.Count > 0)
        {
            log($"the copy has lost {CountText.Of(lost.Count, "file")}, such as {lost[0]}; copying what the node has");
            Safe = null;
            Backups = files.Backups.Count;
        }

        inventoryAt = clock.GetTimestamp();
    }

    private bool IsChecked(BackupName name) => files.Backups.ContainsKey(name) && !files.Unchecked.Contains(name);

    private async Task<NodeListing> ListAsync(IBackupFiles source, NodeListing recent, CancellationToken cancellation)
    {
        var isOutdated = clock.GetElapsedTime(listedAllAt) >= MaxListingAge;
        var all = isOutdated ? null : listing?.With(recent);
        if (all is null)
        {
            var askedAt = clock.GetTimestamp();
            all = NodeListing.Of(await source.ListAsync(from: 0, cancellation), askedAt);
            if (BackupFiles.OwnerOf(all.State) != BackupFiles.OwnerOf(recent.State))
            {
                throw new IOException("another node has answered at this address");
            }

            unwanted.IntersectWith(all.State.Files.Select(file => file.Name));
            foreach (var gone in damaged.Keys.Except(all.Files.Backups.Keys).ToList())
            {
                damaged.Remove(gone);
            }

            listedAllAt = askedAt;
            needsTidying = true;
        }

        Base = FindBase(all);
        return all;
    }

    private BackupName? FindBase(NodeListing node) =>
        node.Files.Backups.Keys.Where(name => name.IsComplete && IsChecked(name)).MaxBy(name => name.Number);

    /// <summary>Returns whether more is waiting.</summary>
    private async Task<bool> TakeTurnAsync(IBackupFiles source, Func<Download, Task<bool>> copy, CancellationToken cancellation)
    {
        var begun = clock.GetTimestamp();
        var download = new Download(source, disk, buffer, () => clock.GetElapsedTime(begun) >= TurnTime, cancellation);
        try
        {
            return await copy(download);
        }
        catch (FileNotFoundException) when (listedAllAt != listing!.AskedAt)
        {
            // The node has deleted a file since the last whole list.
            listedAllAt = begun - (long)(MaxListingAge.TotalSeconds * clock.TimestampFrequency);
            return true;
        }
        finally
        {
            Version += download.Bytes;
        }
    }

    private async Task<bool> CopyChangesAsync(Download download, Func<ChangeFileName, bool> isWanted)
    {
        // The newest backup's files come first, and those of one backup in their order. Only then can a restore use them at once.
        var ordered = listing!.Files.Changes.OrderBy(file => (IsLive(file.Key) ? 0 : -file.Key.Backup, file.Key.Number));
        foreach (var (name, bytes) in ordered)
        {
            var copy = files.Changes.GetValueOrDefault((name.Chain, name.Number));
            var isNeeded = copy is null || copy.Needs(name, bytes, IsLive(name));
            if (!isNeeded || bytes == 0 || !isWanted(name))
            {
                continue;
            }

            if (copy is null)
            {
                copy = new ChangeFileCopy(name with { IsFinished = false }, length: 0);
                files.Changes[(name.Chain, name.Number)] = copy;
            }

            await copy.ContinueAsync(download, name, bytes);
            needsTidying |= copy.IsWhole;
            if (download.IsOver)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns whether more is waiting.</summary>
    private async Task<bool> CopyBackupsAndHistoryAsync(Download download, bool withHistory)
    {
        if (ChooseBackup(withHistory) is { } name)
        {
            await CopyBackupAsync(download, name);

            // End the turn even if the backup is complete: old backups must go before the next one comes.
            return true;
        }

        incoming?.Dispose();
        incoming = null;
        if (!withHistory)
        {
            return false;
        }

        return await CopyChangesAsync(download, IsWanted);
    }

    private async Task CopyBackupAsync(Download download, BackupName name)
    {
        var unfinished = name with { Extension = BackupName.Unfinished };
        if (incoming?.Name != name)
        {
            incoming?.Dispose();
            incoming = BeginBackup(name, unfinished);
        }

        try
        {
            var backup = await incoming.ContinueAsync(download);
            if (backup is null)
            {
                return;
            }

            var activity = files.Backups.ContainsKey(name) ? "checked" : "copied";
            log($"{activity} {name} ({SizeText.Short(backup.Bytes)})");
            files.Unchecked.Remove(name);
            files.Backups[name] = backup;
            needsTidying = true;
            Version++;
            Base = FindBase(listing!);
            Backups = files.Backups.Count;
        }
        catch (BackupException damage) when (incoming.IsResumed)
        {
            log($"{damage.Message.TrimEnd('.')}; copying it again");
            files.Backups.Remove(name);
        }
        catch (BackupException damage)
        {
            damaged[name] = damage.Message;
        }
        catch (IOException)
        {
            // The next attempt continues from what the disk really has.
            incoming.Dispose();
            incoming = null;
            throw;
        }

        files.Unfinished.Remove(unfinished);
        incoming = null;
    }

    private BackupCopy BeginBackup(BackupName name, BackupName unfinished)
    {
        var bytes = listing!.Files.Backups[name];
        if (files.Backups.TryGetValue(name, out var earlier))
        {
            return new BackupCopy(name, bytes, earlier.Bytes, isPublished: true);
        }

        var arrived = disk.List(unfinished.ToString()).Sum(file => file.Bytes);
        files.Unfinished[unfinished] = arrived;
        return new BackupCopy(name, bytes, arrived);
    }

    private bool IsNewerThanBase(BackupName name) => name.Number > (Base?.Number ?? 0);

    /// <summary>The backups to copy, or to check again.</summary>
    private BackupName[] MissingBackups(bool withHistory) =>
    [
        .. listing!.Files.Backups.Keys
            .Where(name => name.Extension != BackupName.Unfinished && !IsChecked(name))
            .Where(name => !damaged.ContainsKey(name) && !unwanted.Contains(name.ToString()))
            .Where(name => IsNewerThanBase(name) || (withHistory && !files.Backups.ContainsKey(name) && files.HasRoomFor(name))),
    ];

    private BackupName? ChooseBackup(bool withHistory)
    {
        var missing = MissingBackups(withHistory);

        // On a slow link, the follower would never finish a backup if each newer one displaced it.
        if (incoming?.Name is { } begun && missing.Contains(begun) && IsNewerThanBase(begun))
        {
            return begun;
        }

        return missing.MaxBy(name => (name.IsComplete && IsNewerThanBase(name), name.Number));
    }

    private void NoteSafe()
    {
        var state = listing!.State;
        if (state.Backup is { } saved && Base?.ToString() == saved.File)
        {
            Raise(files.Backups[Base].Moment.Revision, saved.AgeMs);
        }

        if (state.Changes is { } changes && HasChain(changes))
        {
            Raise(changes.Revision, changes.AgeMs);
        }

        var live = listing.Files.Changes.Keys.Where(IsLive).Select(file => files.Changes.GetValueOrDefault((file.Chain, file.Number)));
        Damage = damaged.Where(backup => IsNewerThanBase(backup.Key)).Select(backup => backup.Value)
            .Concat(live.Select(file => file?.Damage))
            .FirstOrDefault(damage => damage is not null);

        void Raise(long revision, long ageMs)
        {
            var timestamp = listing.AskedAt - (long)(ageMs / 1000.0 * clock.TimestampFrequency);
            if (Safe is null || timestamp > Safe.Timestamp)
            {
                Safe = new SafePoint(state.ClusterId, revision, timestamp);
            }
        }
    }

    /// <summary>Whether the copy has a backup of the chain, and all files from that backup to the one that the node has named.</summary>
    private bool HasChain(SavedChangesModel saved)
    {
        if (files.FindBackupOf(saved.Chain, saved.File) is not { } backup || !IsChecked(backup))
        {
            return false;
        }

        var first = files.Backups[backup].Description.Chain!.File;
        var listed = listing!.Files.Changes.Where(file => ChainLink.IdOf(file.Key.Chain) == saved.Chain && file.Key.Number >= first)
            .ToLookup(file => file.Key.Number, file => file.Value);
        var neededCount = saved.File - first + 1;
        return files.Changes.Values.Where(IsNeeded).Count(HasListedBytes) == neededCount;

        bool IsNeeded(ChangeFileCopy copy) =>
            copy.Name.Number >= first && copy.Name.Number <= saved.File && ChainLink.IdOf(copy.Name.Chain) == saved.Chain;

        // If the node no longer lists a file, only a whole copy counts.
        bool HasListedBytes(ChangeFileCopy copy) => copy.Has(listed[copy.Name.Number].DefaultIfEmpty(long.MaxValue).Max());
    }
}
