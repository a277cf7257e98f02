using System.Runtime.InteropServices;
using Keva.Journal.Storage;
using SQLitePCL;

namespace Keva.Journal.Sqlite;

/// <summary>
/// A connection to a SQLite file through SQLite's C interface, without ADO.NET's connection pool and command objects. Only one thread at a
/// time may use it. Every failure is a <see cref="StorageException"/> whose message names the file.
/// </summary>
internal sealed class SqliteDatabase : IDisposable
{
    private readonly sqlite3 handle;
    private readonly string path;
    private readonly string walPath;

    static SqliteDatabase() => Batteries_V2.Init();

    private SqliteDatabase(sqlite3 handle, string path)
    {
        this.handle = handle;
        this.path = path;
        walPath = path + "-wal";
    }

    /// <summary>Opens a file, or creates it if it does not exist. An empty path means a temporary database.</summary>
    public static SqliteDatabase OpenOrCreate(string path)
    {
        if (path.Length > 0)
        {
            CreateIfMissing(path);
        }

        return Open(path, raw.SQLITE_OPEN_READWRITE | raw.SQLITE_OPEN_CREATE);
    }

    /// <summary>Opens an existing file for reading only.</summary>
    public static SqliteDatabase OpenReadOnly(string path) => Open(path, raw.SQLITE_OPEN_READONLY);

    /// <summary>Runs statements and ignores their results.</summary>
    public void Execute(string sql)
    {
        var code = raw.sqlite3_exec(handle, sql);
        if (code != raw.SQLITE_OK)
        {
            throw Failure(code, sql);
        }
    }

    /// <summary>Runs a statement and returns the first column of its first row.</summary>
    public long QueryInteger(string sql)
    {
        using var statement = Prepare(sql);
        return statement.Step() ? statement.Integer(0) : throw Failure(raw.SQLITE_ERROR, sql);
    }

    /// <summary>Runs a statement and returns the first column of its first row as text.</summary>
    public string QueryText(string sql)
    {
        using var statement = Prepare(sql);
        var text = statement.Step() ? statement.Text(0) : throw Failure(raw.SQLITE_ERROR, sql);
        while (statement.Step())
        {
            // A pragma commits its change after its last row. Disposing the statement earlier would hide a failure of that commit.
        }

        return text;
    }

    public SqliteStatement Prepare(string sql)
    {
        var code = raw.sqlite3_prepare_v2(handle, sql, out var statement);
        return code == raw.SQLITE_OK ? new SqliteStatement(this, statement, sql) : throw Failure(code, sql);
    }

    /// <summary>Makes the running statement fail soon. Any thread may call this method.</summary>
    public void Interrupt() => raw.sqlite3_interrupt(handle);

    /// <summary>Undoes the open transaction, unless SQLite has already done that.</summary>
    public void RollBack()
    {
        if (raw.sqlite3_get_autocommit(handle) == 0)
        {
            Execute("ROLLBACK");
        }
    }

    /// <summary>
    /// Returns how many pages this connection has written since the last call. Each page is a frame of the write-ahead
    /// log.
    /// </summary>
    public int TakePagesWritten()
    {
        const int cacheWrite = 9; // SQLITE_DBSTATUS_CACHE_WRITE
        _ = raw.sqlite3_db_status(handle, cacheWrite, out var written, out _, 1);
        return written;
    }

    /// <summary>
    /// Copies the write-ahead log into the main file and syncs the main file. Returns true if the whole log was
    /// copied, so that the next write starts the log from its beginning.
    /// </summary>
    public bool CheckpointWal(bool truncate)
    {
        var mode = truncate ? raw.SQLITE_CHECKPOINT_TRUNCATE : raw.SQLITE_CHECKPOINT_PASSIVE;
        var code = raw.sqlite3_wal_checkpoint_v2(handle, "main", mode, out var logFrames, out var copiedFrames);
        if (code is not raw.SQLITE_OK and not raw.SQLITE_BUSY)
        {
            throw Failure(code, "checkpoint of the write-ahead log");
        }

        return code == raw.SQLITE_OK && logFrames == copiedFrames;
    }

    /// <summary>
    /// Refuses to go on with a file that was deleted, moved or replaced. The open file would still take writes, but the next start would
    /// not find them. Call this only in WAL mode.
    /// </summary>
    /// <exception cref="StorageException">The file or its write-ahead log is no longer at its path. The problem is transient.</exception>
    public void RequireNotMoved()
    {
        const int hasMovedControl = 20; // SQLITE_FCNTL_HAS_MOVED
        if ((sqlite3_file_control(handle, name: 0, hasMovedControl, out var hasMoved) == raw.SQLITE_OK && hasMoved != 0)
            || !ExistsWithoutStat(walPath))
        {
            throw new StorageException(StorageProblem.FileMissing(path));
        }
    }

    /// <summary>Switches on <see cref="GradualSync"/>. Call this in WAL mode, once the file has a table.</summary>
    public void EnableGradualSync() => GradualSync.Enable(handle);

    /// <inheritdoc cref="CombinedWrites.Enable(sqlite3)"/>
    public void CombineWrites() => CombinedWrites.Enable(handle);

    /// <inheritdoc cref="CombinedWrites.HoldsLogBytes"/>
    public bool HoldsLogBytes() => CombinedWrites.HoldsLogBytes(handle);

    /// <summary>
    /// After this call, closing the connection leaves the files as they are. Normally, closing copies the write-ahead log into the main
    /// file, but after a disk error nothing more may be written.
    /// </summary>
    public void LeaveFilesOnClose() =>
        _ = raw.sqlite3_db_config(handle, raw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, out _);

    public StorageException Failure(int code, string operation)
    {
        var extended = raw.sqlite3_extended_errcode(handle);
        if ((extended & 0xff) != (code & 0xff))
        {
            extended = code;
        }

        return SqliteFailure.Translate(
            path, extended, sqlite3_system_errno(handle), raw.sqlite3_errmsg(handle).utf8_to_string(), operation);
    }

    public void Dispose() => handle.Dispose();

    // SQLite would let everybody read a new database. It gives the write-ahead log and its other files the mode of the database.
    private static void CreateIfMissing(string path)
    {
        try
        {
            PrivateFile.CreateIfMissing(path);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            var systemError = (exception.InnerException ?? exception).HResult;
            throw SqliteFailure.Translate(path, raw.SQLITE_CANTOPEN, systemError, exception.Message, "create");
        }
    }

    private static SqliteDatabase Open(string path, int flags)
    {
        // No mutex, because two threads never use a connection at the same time.
        var code = raw.sqlite3_open_v2(path, out var handle, flags | raw.SQLITE_OPEN_NOMUTEX, vfs: null);
        var database = new SqliteDatabase(handle, path);
        if (code == raw.SQLITE_OK)
        {
            return database;
        }

        using (database)
        {
            throw database.Failure(code, "open");
        }
    }

    // File.Exists reads the file's times. From Linux 6.13 on, the next write must then store a finer time, which slows down its sync.
    private static bool ExistsWithoutStat(string file) => OperatingSystem.IsLinux() ? access(file, mode: 0) == 0 : File.Exists(file);

    [DllImport("libc", CharSet = CharSet.Ansi, BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int access([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int mode);

    // A name of zero stands for the main database.
    [DllImport("e_sqlite3", CallingConvention = CallingConvention.Cdecl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.AssemblyDirectory | DllImportSearchPath.SafeDirectories)]
    private static extern int sqlite3_file_control(sqlite3 handle, nint name, int operation, out int result);

    // Returns the operating system's error number for the last error. SQLitePCL does not offer this function.
    [DllImport("e_sqlite3", CallingConvention = CallingConvention.Cdecl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.AssemblyDirectory | DllImportSearchPath.SafeDirectories)]
    private static extern int sqlite3_system_errno(sqlite3 handle);
}
