using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using SQLitePCL;

namespace Keva.Journal.Sqlite;

/// <summary>
/// Makes a SQLite connection sync its writes to disk (fsync) in small chunks. By default, SQLite syncs a whole transaction
/// once, at the end, and does the same when it copies a write-ahead log. Writing Keva's checkpoint file could then flush a hundred
/// megabytes at once, and a write of a few kilobytes to the Raft journal would wait half a second for the same disk. With small chunks, the
/// journal waits only for milliseconds.
/// </summary>
/// <remarks>
/// This class gives the connection's files a copy of SQLite's table of I/O methods, in which only xWrite is replaced
/// (<see href="https://sqlite.org/c3ref/io_methods.html"/>). The additional syncs do not change SQLite's guarantees. If such a
/// sync fails, the write fails.
/// </remarks>
internal static unsafe class GradualSync
{
    private const int ChunkBytes = 1 << 20;

    // These are SQLITE_FCNTL_FILE_POINTER and SQLITE_FCNTL_JOURNAL_POINTER. In WAL mode, the second one returns the write-ahead log.
    private const int MainFile = 7;
    private const int WriteAheadLog = 28;
    private const int SyncDataOnly = 0x12; // SQLITE_SYNC_NORMAL | SQLITE_SYNC_DATAONLY

    // Positions in sqlite3_io_methods, counted in pointers. Position 0 is the table's version. The copy of the table has one more position
    // at its end, which stores the original xWrite.
    private const int Write = 3;
    private const int Sync = 5;
    private const int KnownVersion = 3;
    private const int Length = 19;
    private const int ReplacedWrite = Length;

    private static readonly Lock Gate = new();
    private static readonly Dictionary<nint, nint> Tables = [];

    // A counter per thread is enough, because each thread writes to one file at a time.
    [ThreadStatic]
    private static long unsyncedBytes;

    [ThreadStatic]
    private static long chunks;

    /// <summary>How many chunks the calling thread has synced.</summary>
    public static long Chunks => chunks;

    /// <summary>Makes the connection sync its writes in chunks from now on. The connection must be open and in WAL mode.</summary>
    public static void Enable(sqlite3 database)
    {
        Enable(database, MainFile);
        Enable(database, WriteAheadLog);
    }

    private static void Enable(sqlite3 database, int which)
    {
        // An sqlite3_file begins with the address of its table of methods. The address is null if the file is not open.
        if (sqlite3_file_control(database, "main", which, out var file) == raw.SQLITE_OK && file != null && *file != 0)
        {
            *file = TableFor(*file);
        }
    }

    private static nint TableFor(nint methods)
    {
        lock (Gate)
        {
            if (Tables.ContainsValue(methods) || *(int*)methods != KnownVersion)
            {
                return methods;
            }

            if (!Tables.TryGetValue(methods, out var table))
            {
                // The copy is never freed. Little memory is lost, because there is only one table for each kind of file system.
                var copy = (nint*)NativeMemory.Alloc(Length + 1, (nuint)sizeof(nint));
                new ReadOnlySpan<nint>((void*)methods, Length).CopyTo(new Span<nint>(copy, Length));
                copy[ReplacedWrite] = copy[Write];
                copy[Write] = (nint)(delegate* unmanaged[Cdecl]<nint*, void*, int, long, int>)&WriteGradually;
                table = (nint)copy;
                Tables.Add(methods, table);
            }

            return table;
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int WriteGradually(nint* file, void* bytes, int count, long offset)
    {
        var methods = (nint*)*file;
        var code = ((delegate* unmanaged[Cdecl]<nint*, void*, int, long, int>)methods[ReplacedWrite])(file, bytes, count, offset);
        unsyncedBytes += count;
        if (code != raw.SQLITE_OK || unsyncedBytes < ChunkBytes)
        {
            return code;
        }

        unsyncedBytes = 0;
        chunks++;
        return ((delegate* unmanaged[Cdecl]<nint*, int, int>)methods[Sync])(file, SyncDataOnly);
    }

    [DllImport("e_sqlite3", CallingConvention = CallingConvention.Cdecl)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.AssemblyDirectory | DllImportSearchPath.SafeDirectories)]
    private static extern int sqlite3_file_control(
        sqlite3 database, [MarshalAs(UnmanagedType.LPUTF8Str)] string name, int operation, out nint* file);
}
