namespace Keva.Journal.Storage;

internal static class DiskSpace
{
    /// <summary>The free bytes on the disk of this file; null if the file system does not report them.</summary>
    public static long? FreeBytesFor(string file)
    {
        try
        {
            return new DriveInfo(Path.GetDirectoryName(Path.GetFullPath(file))!) is { TotalSize: > 0 } drive
                ? drive.AvailableFreeSpace
                : null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
