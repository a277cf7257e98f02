using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using SQLitePCL;

namespace Keva.Journal.Sqlite;

/// <summary>
/// SQLite's table of methods for an open file (<see href="https://sqlite.org/c3ref/io_methods.html"/>). An sqlite3_file begins with the
/// address of its table, so a file is an <c>IoMethods**</c>.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct IoMethods
{
    // These are SQLITE_FCNTL_FILE_POINTER and SQLITE_FCNTL_JOURNAL_POINTER. In WAL mode, the second one returns the write-ahead log.
    public const int MainFile = 7;
    public const int WriteAheadLog = 28;

    private const int KnownVersion = 3;

    public int Version;
    public delegate* unmanaged[Cdecl]<void*, int> Close;
    public delegate* unmanaged[Cdecl]<void*, byte*, int, long, int> Read;
    public delegate* unmanaged[Cdecl]<void*, byte*, int, long, int> Write;
    public delegate* unmanaged[Cdecl]<void*, long, int> Truncate;
    public delegate* unmanaged[Cdecl]<void*, int, int> Sync;
    public delegate* unmanaged[Cdecl]<void*, long*, int> FileSize;
    public InlineArray12<nint> Others;

    /// <summary>Returns null if the file is not open, or if its table has another layout.</summary>
    public static IoMethods** FileOf(sqlite3 database, int which)
    {
        var isFound = sqlite3_file_control(database, name: 0, which, out var address) == raw.SQLITE_OK;
        var file = (IoMethods**)address;
        return isFound && file != null && *file != null && (*file)->Version == KnownVersion ? file : null;
    }

    // A name of zero stands for the main database.
    [DllImport("e_sqlite3", CallingConvention = CallingConvention.Cdecl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.AssemblyDirectory | DllImportSearchPath.SafeDirectories)]
    private static extern int sqlite3_file_control(sqlite3 database, nint name, int operation, out nint file);
}
