using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;

namespace Keva.Node.Backups.Moments;

/// <summary>A backup in a directory. Only its beginning has been read.</summary>
/// <param name="HasKeys">Whether it has a key of a user.</param>
internal sealed record StoredBackup(string File, long Bytes, BackupDescription Description, bool HasKeys)
{
    public bool IsComplete => Description.IsComplete;

    /// <summary>A node counts its backups, whatever its clock says. Null for a file with another name.</summary>
    public long? Number { get; } = BackupName.Parse(File, $"{Description.Node}-{Description.ClusterId}")?.Number;

    // Rounded up to the precision with which times are printed.
    public Moment Moment { get; } = new(
        Description.Revision,
        DateTimeOffset.FromUnixTimeMilliseconds(
            new DateTimeOffset(
                DateTime.SpecifyKind(Description.Chain?.OpenedAt ?? Description.OpenedAt ?? Description.Time, DateTimeKind.Utc))
                .AddTicks(TimeSpan.TicksPerMillisecond - 1).ToUnixTimeMilliseconds()));

    /// <summary>The prefixes whose keys a restore from this backup's chain lacks.</summary>
    public IReadOnlyList<string> Without =>
        [.. (Description.Chain?.Without ?? []).Union(Description.Without ?? [], StringComparer.Ordinal)];
}

/// <summary>The files of one cluster in a backup directory.</summary>
/// <param name="Backups">Oldest first.</param>
internal sealed record ClusterFiles(string Id, IReadOnlyList<StoredBackup> Backups, IReadOnlyList<ChangeFileName> Changes)
{
    public string Name => Backups is [.., var newest] ? newest.Description.Cluster : "";

    public ClusterFiles Without(StoredBackup damaged) => this with { Backups = [.. Backups.Where(backup => backup != damaged)] };
}

/// <summary>What a backup directory has, from any nodes and clusters. Other files do not count.</summary>
/// <param name="Unreadable">Why files with the names of backups cannot be used.</param>
internal sealed record BackupCatalog(IReadOnlyList<ClusterFiles> Clusters, IReadOnlyList<string> Unreadable)
{
    /// <exception cref="IOException">The directory cannot be listed.</exception>
    /// <exception cref="UnauthorizedAccessException">A file is private to another user.</exception>
    public static async Task<BackupCatalog> ReadAsync(IBackupDisk disk, CancellationToken cancellation)
    {
        var files = disk.List(prefix: "").OrderBy(file => file.Name, StringComparer.Ordinal).ToArray();

        // A copy may have a change file twice: finished, and as it was while the node wrote it. Either may have been cut short.
        var changes = files.OrderByDescending(file => file.Bytes).Select(file => ChangeFileName.Parse(file.Name)).OfType<ChangeFileName>()
            .DistinctBy(file => (file.ClusterId, file.Chain, file.Number))
            .ToArray();
        List<StoredBackup> backups = [];
        List<string> unreadable = [];
        foreach (var (name, bytes) in files.Where(file => Path.GetExtension(file.Name) is BackupName.Complete or BackupName.Partial))
        {
            try
            {
                backups.Add(await ReadBackupAsync(disk, name, bytes, cancellation));
            }
            catch (FileNotFoundException)
            {
                // Its node has just deleted it.
            }
            catch (IOException exception)
            {
                unreadable.Add(exception.Message);
            }
        }

        var ids = backups.Select(one => one.Description.ClusterId).Union(changes.Select(file => file.ClusterId), StringComparer.Ordinal);
        var clusters = ids.Select(id => new ClusterFiles(
            id,
            [.. backups.Where(one => one.Description.ClusterId == id).OrderBy(one => one.Moment.Revision).ThenBy(one => one.Moment.Time)],
            [.. changes.Where(file => file.ClusterId == id)]));
        return new BackupCatalog([.. clusters.OrderBy(files => files.Backups.Min(one => (DateTimeOffset?)one.Moment.Time))], unreadable);
    }

    /// <exception cref="IOException">The file is no backup, or cannot be read.</exception>
    public static async Task<StoredBackup> ReadBackupAsync(IBackupDisk disk, string name, long bytes, CancellationToken cancellation)
    {
        await using var file = disk.OpenRead(name);
        using var reader = new BackupReader(file, name);
        var description = await reader.BeginAsync(cancellation);

        // The keys of users come first.
        await reader.ReadAsync(cancellation);
        return new StoredBackup(name, bytes, description, HasKeys: reader.Keys > 0);
    }
}
