using Keva.Journal.Directories;
using SQLitePCL;

namespace Keva.Journal.Sqlite;

/// <summary>Translates SQLite's result codes into <see cref="StorageProblem"/>s.</summary>
internal static class SqliteFailure
{
    // Linux error numbers for failed writes that may succeed if they are retried later. SQLite reports them only as a general write error.
    private const int FileTooLarge = 27;
    private const int NoSpace = 28;
    private const int ReadOnlyFileSystem = 30;
    private const int QuotaExceeded = 122;

    private const int NoSpaceOnWindows = unchecked((int)0x80070070);

    // Linux error numbers that mean that memory or file descriptors have run out.
    private const int NoMemory = 12;
    private const int SystemHasTooManyFiles = 23;
    private const int TooManyFiles = 24;

    private const string OutOfResources =
        "the process got no more memory, or may not open more files. The disk is fine. "
        + "Raise the limits (the container's memory, ulimit -n) and start the node again";

    /// <summary>The process ran out of memory during an operation on the file.</summary>
    public static StorageProblem OutOfMemory(string path) => new(StorageProblemKind.OutOfResources, $"{path}: {OutOfResources}.");

    public static StorageException Translate(string path, int extendedCode, int systemError, string text, string operation)
    {
        var kind = Classify(extendedCode, OperatingSystem.IsLinux() ? systemError : 0);
        var detail = $"{text} (SQLite {extendedCode}, system error {systemError}, during: {operation})";
        var advice = kind switch
        {
            StorageProblemKind.DiskFull => "the disk is full. Free some space; the node then continues by itself",
            StorageProblemKind.ReadOnly => "it is read-only. Make it and its file system writable; the node then continues by itself",
            StorageProblemKind.InUse => "another process is using it. Stop that process first",
            StorageProblemKind.InputOutput => "the disk failed. Check the disk and the system log before you start the node again",
            StorageProblemKind.OutOfResources => OutOfResources,
            StorageProblemKind.Corrupt => $"it is damaged, or not a file of Keva. Check the disk. Then {NodeReplacement.Advice}",
            _ => "SQLite reported an unexpected error",
        };
        return new StorageException(new StorageProblem(kind, $"{path}: {advice}. {detail}"));
    }

    /// <summary>
    /// Translates the failure of a write that did not go through SQLite. A full disk is mapped to SQLite's own code for that case.
    /// </summary>
    public static StorageException TranslateWrite(string path, IOException failure, string operation) => Translate(
        path,
        failure.HResult is NoSpace or NoSpaceOnWindows ? raw.SQLITE_FULL : raw.SQLITE_IOERR_WRITE,
        failure.HResult,
        failure.Message,
        operation);

    private static StorageProblemKind Classify(int extendedCode, int systemError) => (extendedCode & 0xff) switch
    {
        raw.SQLITE_FULL => StorageProblemKind.DiskFull,
        raw.SQLITE_READONLY => StorageProblemKind.ReadOnly,
        raw.SQLITE_BUSY or raw.SQLITE_LOCKED => StorageProblemKind.InUse,
        raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB => StorageProblemKind.Corrupt,
        raw.SQLITE_NOMEM => StorageProblemKind.OutOfResources,
        raw.SQLITE_IOERR when extendedCode == raw.SQLITE_IOERR_NOMEM => StorageProblemKind.OutOfResources,

        // After a failed sync, nobody knows what the disk contains, whatever the reason was.
        raw.SQLITE_IOERR or raw.SQLITE_CANTOPEN
            when extendedCode != raw.SQLITE_IOERR_FSYNC && systemError is NoMemory or SystemHasTooManyFiles or TooManyFiles =>
            StorageProblemKind.OutOfResources,
        raw.SQLITE_IOERR when extendedCode == raw.SQLITE_IOERR_WRITE => systemError switch
        {
            QuotaExceeded or FileTooLarge => StorageProblemKind.DiskFull,
            ReadOnlyFileSystem => StorageProblemKind.ReadOnly,
            _ => StorageProblemKind.InputOutput,
        },

        // There is no space for the index of the write-ahead log. SQLite has no error code of its own for that.
        raw.SQLITE_IOERR when extendedCode == raw.SQLITE_IOERR_SHMSIZE && systemError == NoSpace => StorageProblemKind.DiskFull,
        raw.SQLITE_IOERR or raw.SQLITE_CANTOPEN => StorageProblemKind.InputOutput,
        _ => StorageProblemKind.Defect,
    };
}
