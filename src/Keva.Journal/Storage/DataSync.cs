using Microsoft.Win32.SafeHandles;

namespace Keva.Journal.Storage;

/// <summary>
/// Syncs a file that is written by another component, such as SQLite. On Linux, this class uses fdatasync(2), which does not write
/// the file's modification time. So the caller does not have to wait for a second write, to the file's metadata.
/// </summary>
internal sealed class DataSync : IDisposable
{
    private readonly SafeFileHandle file;
    private readonly string path;

    private DataSync(SafeFileHandle file, string path)
    {
        this.file = file;
        this.path = path;
    }

    /// <exception cref="IOException">The file does not exist or cannot be opened.</exception>
    public static DataSync Open(string path) =>
        new(File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete), path);

    /// <summary>Returns when everything that was written to the file before this call is on the disk.</summary>
    /// <exception cref="IOException">The disk failed, and nobody knows what it contains.</exception>
    public void Flush() => FileSync.Flush(file, path, isDataOnly: true);

    public void Dispose() => file.Dispose();

    /// <summary>
    /// If the file exists, makes its content durable. A sync may have failed in the process that wrote the file. The operating
    /// system then believes that the content in its memory is on the disk, and another sync would succeed without writing
    /// anything. So this method writes the whole content once more. If the method is interrupted, the file is unchanged, because the bytes
    /// are the same.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static void Rewrite(string path)
    {
        if (!File.Exists(path))
        {
            return;
        }

        using var left = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var chunk = new byte[256 << 10];
        var offset = 0L;
        while (RandomAccess.Read(left, chunk, offset) is > 0 and var length)
        {
            RandomAccess.Write(left, chunk.AsSpan(0, length), offset);
            offset += length;
        }

        FileSync.Flush(left, path);
    }
}
