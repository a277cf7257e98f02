namespace Keva.Journal.Storage;

/// <summary>
/// A reserve of disk space: a file of zeros that the journal deletes when the disk is full, and creates again once
/// there is space.
/// </summary>
internal sealed class ReserveFile(string journalPath, long bytes)
{
    private const string Suffix = "-reserve";

    private readonly string path = journalPath + Suffix;

    /// <summary>
    /// Whether so little space is left beside the reserve that the disk counts as full. The journal might still fit its writes into its
    /// files, but the checkpoint could not even store a deletion.
    /// </summary>
    public bool IsNeeded => bytes > 0 && DiskSpace.FreeBytesFor(path) < MinFreeBytes;

    private long MinFreeBytes => Math.Min(bytes / 8, 4 << 20);

    /// <summary>Call this before a node opens its files, which needs space. The disk may have filled while the node was stopped.</summary>
    public static void ReleaseIfNeeded(string journalPath)
    {
        var file = new FileInfo(journalPath + Suffix);
        var reserve = new ReserveFile(journalPath, file.Exists ? file.Length : 0);
        if (reserve.IsNeeded)
        {
            reserve.TryRelease();
        }
    }

    /// <summary>Creates the file if it does not exist. Returns false if there is no space for it.</summary>
    public bool TryFill()
    {
        if (bytes == 0 || (File.Exists(path) && new FileInfo(path).Length == bytes))
        {
            return true;
        }

        if (DiskSpace.FreeBytesFor(path) < bytes + MinFreeBytes)
        {
            return false;
        }

        try
        {
            // Preallocation reserves the disk blocks at once, or throws and leaves nothing behind. On a file system that cannot
            // preallocate, the file takes no space, and there is no reserve.
            using var file = PrivateFile.Open(path, new() { Mode = FileMode.Create, Access = FileAccess.Write, PreallocationSize = bytes });
            file.SetLength(bytes);
            return true;
        }
        catch (IOException)
        {
            TryRelease();
            return false;
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Deletes the file and so frees its space. Returns false if there was no file.</summary>
    public bool TryRelease()
    {
        try
        {
            var existed = File.Exists(path);
            File.Delete(path);
            return existed;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
