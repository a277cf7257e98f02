using System.IO.Enumeration;
using Keva.Journal.Storage;

namespace Keva.Node.Backups.Transfer;

/// <summary>The files in a backup directory, by their names. Every method may block, and throws if the disk fails.</summary>
internal interface IBackupDisk
{
    string Path { get; }

    /// <summary>The files whose names have the prefix. Never creates the directory.</summary>
    IReadOnlyList<(string Name, long Bytes)> List(string prefix);

    /// <summary>Creates a file that only its owner may read. Fails if the file exists.</summary>
    Stream Create(string name);

    /// <summary>Opens or creates a private file for writing at this position. Cuts a longer file, and fails for a shorter one.</summary>
    Stream Append(string name, long position);

    Stream OpenRead(string name);

    /// <summary>Makes the content of a file from <see cref="Create"/> durable.</summary>
    void Sync(Stream file);

    /// <summary>Makes the name of a new file durable.</summary>
    void SyncName(string name);

    void Rename(string from, string to);

    /// <summary>Does nothing if the file is missing.</summary>
    void Delete(string name);

    /// <summary>Null if the free space is unknown.</summary>
    long? FindFreeBytes();
}

/// <param name="isOwnFolder">
/// Whether the node creates the directory with its first file. Any other directory must exist, because its disk may just not be mounted.
/// </param>
internal sealed class BackupDisk(string path, bool isOwnFolder = false) : IBackupDisk
{
    public string Path => path;

    public IReadOnlyList<(string Name, long Bytes)> List(string prefix) => isOwnFolder && !Directory.Exists(path) ? [] :
    [
        .. new FileSystemEnumerable<(string, long)>(
            path,
            static (ref entry) => (entry.FileName.ToString(), entry.Length),
            new EnumerationOptions { IgnoreInaccessible = false })
        {
            ShouldIncludePredicate = (ref entry) => entry.FileName.StartsWith(prefix, StringComparison.Ordinal) && !entry.IsDirectory,
        },
    ];

    public Stream Create(string name) => OpenWrite(name, FileMode.CreateNew);

    public Stream Append(string name, long position)
    {
        var file = OpenWrite(name, FileMode.OpenOrCreate);
        try
        {
            if (file.Length != position)
            {
                file.SetLength(file.Length > position ? position : throw new IOException($"somebody has deleted or cut {file.Name}"));
            }

            file.Position = position;
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    // A node may write, rename or delete the file meanwhile.
    public Stream OpenRead(string name) => new FileStream(
        PathOf(name), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 4096, FileOptions.SequentialScan);

    public void Sync(Stream file) => FileSync.FlushIfSupported(((FileStream)file).SafeFileHandle, ((FileStream)file).Name);

    public void SyncName(string name) => DirectorySync.FlushNameIfSupported(PathOf(name));

    public void Rename(string from, string to) => File.Move(PathOf(from), PathOf(to), overwrite: true);

    public void Delete(string name) => File.Delete(PathOf(name));

    public long? FindFreeBytes() => DiskSpace.FreeBytesFor(PathOf("any"));

    private FileStream OpenWrite(string name, FileMode mode)
    {
        if (isOwnFolder && !Directory.Exists(path))
        {
            DirectorySync.Create(path, isPrivate: true);
        }

        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return new FileStream(PathOf(name), options);
    }

    private string PathOf(string name) => System.IO.Path.Combine(path, name);
}
