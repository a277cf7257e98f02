namespace Keva.Journal;

/// <summary>The kind of a problem with a file. The kind determines how the node and the operator can react.</summary>
internal enum StorageProblemKind
{
    /// <summary>There is no disk space, or a quota is used up. Writes succeed again once there is space.</summary>
    DiskFull,

    /// <summary>The file or its file system is read-only. Writes succeed again once it is writable.</summary>
    ReadOnly,

    /// <summary>The database does not answer, or refuses writes. Writes succeed again once it accepts them.</summary>
    Unavailable,

    /// <summary>Another process or connection has locked the file.</summary>
    InUse,

    /// <summary>
    /// Reading, writing or syncing failed. Keva never repeats such an operation. After a failed sync,
    /// the operating system may have dropped the unwritten pages and marked them as clean. A second attempt would then
    /// succeed without writing anything.
    /// </summary>
    InputOutput,

    /// <summary>The process has run out of memory or of file descriptors. This says nothing about the disk.</summary>
    OutOfResources,

    /// <summary>The file is damaged, truncated, or not one of Keva's files.</summary>
    Corrupt,

    /// <summary>The file was written by a newer version of this program.</summary>
    UnsupportedFormat,

    /// <summary>The requested object is gone: it was closed, or an installed snapshot has replaced it.</summary>
    Closed,

    /// <summary>This program has a bug.</summary>
    Defect,
}

/// <summary>Describes a problem with a file. The message is for the operator: it names the file and says what to do.</summary>
internal sealed record StorageProblem(StorageProblemKind Kind, string Message)
{
    /// <summary>Whether the same operation can succeed later, once the disk has space or the file system is writable again.</summary>
    public bool IsTransient => Kind is StorageProblemKind.DiskFull or StorageProblemKind.ReadOnly or StorageProblemKind.Unavailable;

    /// <summary>Whether the data on the disk is unreadable, so that retrying does not help.</summary>
    public bool IsDamage => Kind is StorageProblemKind.Corrupt or StorageProblemKind.InputOutput;

    public override string ToString() => Message;

    /// <summary>Runs an operation on a file. Returns null if the operation succeeds.</summary>
    internal static StorageProblem? Catch(string path, Action step)
    {
        try
        {
            step();
            return null;
        }
        catch (StorageException e)
        {
            return e.Problem;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new StorageProblem(StorageProblemKind.InputOutput, $"{path}: {e.Message}");
        }
    }

    /// <summary>An open file is no longer at its path. Writes succeed again if the same file returns.</summary>
    internal static StorageProblem FileMissing(string path) => new(
        StorageProblemKind.ReadOnly,
        $"{path} or one of its files was deleted or moved, so the node no longer writes to it. Move the files back. "
        + "If they are gone, take a backup (keva backup) or an export (keva export) while the node runs, and then replace the node");
}

/// <summary>A file operation failed.</summary>
internal class StorageException(StorageProblem problem, Exception? inner = null) : IOException(problem.Message, inner)
{
    public StorageProblem Problem { get; } = problem;
}
