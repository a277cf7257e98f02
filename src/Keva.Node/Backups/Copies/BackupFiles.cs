using Keva.Api;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Schedule;

namespace Keva.Node.Backups.Copies;

/// <summary>The backups and change files of one node. Each method throws an <see cref="IOException"/> if the node cannot answer.</summary>
internal interface IBackupFiles
{
    /// <param name="from">Leaves out the backups with a lower number, and their change files.</param>
    Task<BackupFilesModel> ListAsync(long from, CancellationToken cancellation);

    /// <summary>Returns how many bytes were read; null if the node has no such file.</summary>
    Task<int?> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellation);
}

/// <summary>Gives followers the files that this node has written for its present cluster, and no other file.</summary>
/// <param name="describe">Returns the node's state without its files; null while the node belongs to no cluster.</param>
internal sealed class BackupFiles(BackupDirectory directory, Func<BackupFilesModel?> describe) : IBackupFiles
{
    public const int MaxChunkBytes = 1 << 20;

    public static string OwnerOf(BackupFilesModel node) => $"{node.Node}-{node.ClusterId}";

    public async Task<BackupFilesModel> ListAsync(long from, CancellationToken cancellation)
    {
        // Read the state before listing the files. The listed files then contain everything that the state reports as saved.
        var state = Describe();
        var own = await directory.ListAsync(OwnerOf(state), cancellation);
        var backups = own.Backups.Where(file => file.Key.Number >= from && file.Key.Extension != BackupName.Unfinished);
        var changes = own.Changes.Where(file => file.Key.Backup >= from);
        var files = backups.Select(file => new BackupFileModel(file.Key.ToString(), file.Value))
            .Concat(changes.Select(file => new BackupFileModel(file.Key.ToString(), file.Value)));
        return state with { Files = [.. files.OrderBy(file => file.Name, StringComparer.Ordinal)] };
    }

    public async Task<int?> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        var names = LocalNamesOf(name, OwnerOf(Describe()));
        int? count = null;
        if (names.Length > 0)
        {
            await directory.CallAsync(() => count = TryRead(names[0]) ?? TryRead(names[^1]), cancellation);
        }

        return count;

        int? TryRead(string file)
        {
            try
            {
                using var stream = directory.Disk.OpenRead(file);
                stream.Position = Math.Min(offset, stream.Length);
                return stream.ReadAtLeast(buffer.Span, buffer.Length, throwOnEndOfStream: false);
            }
            catch (FileNotFoundException)
            {
                return null;
            }
        }
    }

    /// <summary>The names that the file may have now. Empty if followers must not read the file.</summary>
    private static string[] LocalNamesOf(string name, string owner)
    {
        if (ChangeFileName.Parse(name) is { } changes && changes.Owner == owner)
        {
            // The node may have given an open change file its final name since the follower's list.
            return [name, (changes with { IsFinished = true }).ToString()];
        }

        return BackupName.Parse(name, owner) is { Extension: not BackupName.Unfinished } ? [name] : [];
    }

    private BackupFilesModel Describe() => describe() ?? throw new IOException("this node is not yet part of a cluster");
}
