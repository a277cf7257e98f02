using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Keva.Journal.Storage;

/// <summary>
/// Synchronises a file that is written by another component, such as SQLite. On Linux, this class uses fdatasync(2), which does not write
/// the file's modification time. So the caller does not have to wait for a second write, to the file's metadata.
/// </summary>
internal sealed class DataSync : IDisposable
{
    private const int Interrupted = 4; // EINTR
    private readonly SafeFileHandle file;

    private DataSync(SafeFileHandle file) => this.file = file;

    /// <exception cref="IOException">The file does not exist or cannot be opened.</exception>
    public static DataSync Open(string path) =>
        new(File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete));

    /// <summary>Returns when everything that was written to the file before this call is on the disk.</summary>
    /// <exception cref="IOException">The disk failed, and nobody knows what it contains.</exception>
    public void Flush()
    {
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.FlushToDisk(file);
            if (OperatingSystem.IsWindows())
            {
                return;
            }

            // On macOS, also call fsync(2). FlushToDisk asks the file system to flush the disk's own cache. If the file system cannot do
            // that, FlushToDisk does nothing and reports no error.
        }

        while ((OperatingSystem.IsLinux() ? fdatasync(file) : fsync(file)) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error != Interrupted)
            {
                throw new IOException(Marshal.GetPInvokeErrorMessage(error), error);
            }
        }
    }

    public void Dispose() => file.Dispose();

    /// <summary>
    /// If the file exists, makes its content durable. A synchronisation may have failed in the process that wrote the file. The operating
    /// system then believes that the content in its memory is on the disk, and another synchronisation would succeed without writing
    /// anything. So this method writes the whole content once more. If the method is interrupted, the file is unchanged, because the bytes
    /// are the same.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static void WriteAgain(string path)
    {
        if (!File.Exists(path))
        {
            return;
        }

        using var left = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var piece = new byte[256 << 10];
        var offset = 0L;
        while (RandomAccess.Read(left, piece, offset) is > 0 and var length)
        {
            RandomAccess.Write(left, piece.AsSpan(0, length), offset);
            offset += length;
        }

        RandomAccess.FlushToDisk(left);
    }

    [DllImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int fdatasync(SafeFileHandle file);

    [DllImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int fsync(SafeFileHandle file);
}
