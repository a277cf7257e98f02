using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Keva.Journal.Storage;

/// <summary>
/// Makes a file durable, or throws. On Unix, .NET's own methods return normally if fsync(2) fails, so <c>BannedSymbols.txt</c> bans them.
/// Never repeat a failed sync: the system may have dropped the data, and the second call would then succeed.
/// </summary>
internal static class FileSync
{
    private const int Interrupted = 4; // EINTR
    private const int InputOutput = 5; // EIO
    private const int InvalidArgument = 22; // EINVAL
    private const int NoSpace = 28; // ENOSPC
    private const int FullSync = 51; // F_FULLFSYNC, on macOS

    private static readonly int NotSupported = OperatingSystem.IsLinux() ? 95 : 45; // ENOTSUP

    /// <summary>Returns when everything that was written to the file is on the disk.</summary>
    /// <param name="path">The file's path, for the error message.</param>
    /// <param name="isDataOnly">Whether the file's times, owner and mode may stay unwritten.</param>
    /// <exception cref="IOException">The disk is full or failed. On Unix, the exception's HResult is the error number.</exception>
    public static void Flush(SafeFileHandle file, string path, bool isDataOnly = false)
    {
        if (OperatingSystem.IsWindows())
        {
#pragma warning disable RS0030 // On Windows, this method reports failures.
            RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030
            return;
        }

        while ((isDataOnly && OperatingSystem.IsLinux() ? fdatasync(file) : fsync(file)) != 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
            {
                throw LastFailure(path);
            }
        }

        // On macOS, fsync(2) leaves the data in the disk's own cache. Some file systems cannot flush that cache, with varying errors.
        while (OperatingSystem.IsMacOS() && fcntl(file, FullSync) != 0)
        {
            switch (Marshal.GetLastPInvokeError())
            {
                case InputOutput or NoSpace:
                    throw LastFailure(path);
                case not Interrupted:
                    return;
            }
        }
    }

    /// <summary>Like <see cref="Flush"/>, for a file that a user has named. It may be a pipe or a device that has no disk.</summary>
    public static void FlushIfSupported(SafeFileHandle file, string path)
    {
        try
        {
            Flush(file, path);
        }
        catch (IOException exception) when (IsUnsupported(exception))
        {
            // There is nothing to sync.
        }
    }

    public static bool IsUnsupported(IOException failure) => failure.HResult == InvalidArgument || failure.HResult == NotSupported;

    /// <summary>Describes the failure of this thread's last system call.</summary>
    public static IOException LastFailure(string path)
    {
        var error = Marshal.GetLastPInvokeError();
        return new IOException($"cannot synchronise {path} with the disk: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    [DllImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int fdatasync(SafeFileHandle file);

    [DllImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int fsync(SafeFileHandle file);

    [DllImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int fcntl(SafeFileHandle file, int command);
}
