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
    private const int SyncDataOnly = 0x12; // SQLITE_SYNC_NORMAL | SQLITE_SYNC_DATAONLY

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
        Enable(IoMethods.FileOf(database, IoMethods.MainFile));
        Enable(IoMethods.FileOf(database, IoMethods.WriteAheadLog));
    }

    private static void Enable(IoMethods** file)
    {
        lock (Gate)
        {
            if (file == null || Tables.ContainsValue((nint)(*file)))
            {
                return;
            }

            if (!Tables.TryGetValue((nint)(*file), out var table))
            {
                // The second copy keeps the original methods. Neither is ever freed, but each kind of file system has only one table.
                var copies = (IoMethods*)NativeMemory.Alloc(2, (nuint)sizeof(IoMethods));
                copies[0] = copies[1] = **file;
                copies->Write = &WriteGradually;
                table = (nint)copies;
                Tables.Add((nint)(*file), table);
            }

            *file = (IoMethods*)table;
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int WriteGradually(void* file, byte* bytes, int count, long offset)
    {
        var original = *(IoMethods**)file + 1;
        var code = original->Write(file, bytes, count, offset);
        unsyncedBytes += count;
        if (code != raw.SQLITE_OK || unsyncedBytes < ChunkBytes)
        {
            return code;
        }

        unsyncedBytes = 0;
        chunks++;
        return original->Sync(file, SyncDataOnly);
    }
}
