using System.Text;
using Keva.Journal.Storage;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Schedule;
using Keva.Node.Base;

namespace Keva.Cli.Commands.Following;

/// <summary>
/// Claims a directory for one follower. A follower cuts and deletes files there, so it must never share the directory with another follower
/// or with a node.
/// </summary>
internal sealed class CopyDirectory(FileStream claim) : IDisposable
{
    private const string Marker = ".keva-follower";
    private const int MaxMarkerBytes = 1024;

    /// <summary>Creates the directory, if it is missing. The claim ends with the returned object, or with the process.</summary>
    /// <exception cref="IOException">Another program writes into the directory.</exception>
    public static CopyDirectory Open(string path)
    {
        // A missing parent may be a disk that is not mounted.
        var parent = Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)));
        if (parent is not null && !Directory.Exists(parent))
        {
            throw new IOException($"there is no directory {parent}");
        }

        var directory = OperatingSystem.IsWindows()
            ? Directory.CreateDirectory(path)
            : Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        if (File.Exists(Path.Join(path, "node.json")))
        {
            throw new IOException($"{path} is the working directory of a node. Name a directory on another machine");
        }

        var marker = Path.Join(path, Marker);
        if (!File.Exists(marker) && directory.EnumerateFiles().Any(file => IsBackupOrChange(file.Name)))
        {
            throw new IOException(
                $"{path} has backups that no follower has copied, and the follower could delete them. Name an empty directory. "
                + $"If this is a copy, and no node writes there, create the file {marker}");
        }

        try
        {
            // On Unix, only FileShare.None takes a lock, and that lock does not hinder an upload.
            var share = OperatingSystem.IsWindows() ? FileShare.Read : FileShare.None;
            return new CopyDirectory(new FileStream(marker, FileMode.OpenOrCreate, FileAccess.ReadWrite, share, bufferSize: 0));
        }
        catch (IOException exception) when (File.Exists(marker))
        {
            throw new IOException($"another follower seems to use {path}: {exception.Message}", exception);
        }
    }

    /// <summary>
    /// Returns the host name with which a follower has first used the directory. A container gets a new host name at each start, and the
    /// cluster would take each name for another follower.
    /// </summary>
    public string KeepFirstName(string hostName)
    {
        var bytes = new byte[MaxMarkerBytes];
        var length = claim.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);

        // The line's end shows that the name is whole.
        if (Encoding.UTF8.GetString(bytes, 0, length) is [.. var first, '\n'] && NodeName.Validate(first) is null)
        {
            return first;
        }

        try
        {
            claim.SetLength(0);
            claim.Write(Encoding.UTF8.GetBytes(hostName + "\n"));
            FileSync.FlushIfSupported(claim.SafeFileHandle, claim.Name);
        }
        catch (IOException)
        {
            // The follower must start on a full disk, too, because it makes room there.
        }

        return hostName;
    }

    public void Dispose() => claim.Dispose();

    private static bool IsBackupOrChange(string name) =>
        name.EndsWith(BackupName.Complete, StringComparison.Ordinal) || ChangeFileName.Parse(name) is not null;
}
