using Keva.Journal.Directories;

namespace Keva.Node.Telemetry.Measuring;

/// <summary>The usage, at one moment, of the disk that holds the working directory.</summary>
/// <param name="FreeBytes">The space that this process may still use.</param>
/// <param name="SizeBytes">The size of the disk.</param>
/// <param name="JournalBytes">The size of the journal's files.</param>
/// <param name="CheckpointBytes">The size of the checkpoints of all Raft groups.</param>
internal sealed record DiskUsage(long FreeBytes, long SizeBytes, long JournalBytes, long CheckpointBytes)
{
    /// <summary>Asks the operating system, which may have to wait for the disk. Returns null if there is no answer.</summary>
    /// <param name="directory">The working directory.</param>
    /// <param name="journal">The journal's main file.</param>
    /// <param name="checkpoint">The checkpoint's main file.</param>
    public static DiskUsage? Query(string directory, string journal, string checkpoint)
    {
        try
        {
            var drive = new DriveInfo(directory);
            var spaces = Directory.EnumerateFiles(directory, WorkingDirectory.SpaceCheckpoints).Sum(SizeOf);
            return new DiskUsage(drive.AvailableFreeSpace, drive.TotalSize, SizeOf(journal), SizeOf(checkpoint) + spaces);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>SQLite stores the latest writes in a second file beside the main one.</summary>
    private static long SizeOf(string path) => LengthOf(path) + LengthOf(path + "-wal");

    private static long LengthOf(string path) => new FileInfo(path) is { Exists: true, Length: var length } ? length : 0;
}
