using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Keva.Journal.Storage;

/// <summary>
/// Makes the names in a directory durable. Syncing a file does not do that: after a file was created, renamed or
/// deleted, its directory must be synced, too (fsync(2)).
/// </summary>
internal static class DirectorySync
{
    private const int AccessDenied = 13; // EACCES

    /// <exception cref="IOException">The disk failed.</exception>
    public static void Flush(string directory)
    {
        if (OperatingSystem.IsWindows())
        {
            // Nothing to do on Windows. NTFS records changes of file names in its own journal, and Windows does not let ordinary processes
            // flush a directory.
            return;
        }

        const int readOnly = 0;
        var descriptor = open(directory, readOnly);
        if (descriptor < 0)
        {
            throw FileSync.LastFailure(directory);
        }

        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        FileSync.Flush(handle, directory);
    }

    /// <summary>
    /// Makes the name of a file or directory durable, outside of a node's working directory. There, the user may lack the right to read
    /// the parent directory, and some network file systems cannot sync directories. In these cases, the method does nothing.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static void FlushNameIfSupported(string path)
    {
        try
        {
            Flush(Path.GetDirectoryName(Path.GetFullPath(path))!);
        }
        catch (IOException exception) when (exception.HResult == AccessDenied || FileSync.IsUnsupported(exception))
        {
            // The file system writes the name in its own time.
        }
    }

    /// <summary>Creates a directory and its missing parents, and makes their names durable.</summary>
    /// <param name="isPrivate">Whether only the owner may access a new directory on Unix.</param>
    public static void Create(string path, bool isPrivate = false)
    {
        var directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (Directory.Exists(directory))
        {
            return;
        }

        if (Path.GetDirectoryName(directory) is { } parent)
        {
            Create(parent);
        }

        if (isPrivate && !OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
        else
        {
            Directory.CreateDirectory(directory);
        }

        FlushNameIfSupported(directory);
    }

    [DllImport("libc", SetLastError = true, CharSet = CharSet.Ansi, BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);
}
