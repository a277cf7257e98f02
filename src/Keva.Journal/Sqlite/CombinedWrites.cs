using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using SQLitePCL;

namespace Keva.Journal.Sqlite;

/// <summary>
/// Passes SQLite's consecutive writes to the operating system as one. By itself, SQLite makes two system calls for each page of a commit,
/// and one more when it copies the page into the main file. The connection must have its files for itself.
/// </summary>
/// <remarks>
/// A write is held back only if it begins where the previous write ended. Held bytes are written before a sync, a read, a truncation or
/// a query of the size, and with the last page of a commit (<see href="https://sqlite.org/fileformat.html#wal_file_format"/>). So a full
/// disk still fails the commit itself. After that page, SQLite may correct the headers of frames. No two headers are adjacent, so none
/// of these writes is held back.
/// </remarks>
internal static unsafe class CombinedWrites
{
    // SQLite's xWrite for Unix is made for less than 128 KiB.
    private const int BufferBytes = 124 << 10;

    // In the header of a commit's last frame, the second number is the size of the database. In all other headers, that number is zero.
    private const int FrameHeaderBytes = 24;
    private const int DatabaseSizeAt = 4;

    /// <summary>Call this once, in WAL mode with exclusive locking.</summary>
    public static void Enable(sqlite3 database)
    {
        Enable(IoMethods.FileOf(database, IoMethods.MainFile));
        Enable(IoMethods.FileOf(database, IoMethods.WriteAheadLog));
    }

    /// <summary>Whether the operating system lacks bytes that SQLite has written to the write-ahead log.</summary>
    public static bool HoldsLogBytes(sqlite3 database)
    {
        var file = IoMethods.FileOf(database, IoMethods.WriteAheadLog);
        return file != null && (nint)(*file)->Write == OwnWrite && StateOf(file)->Held > 0;
    }

    private static nint OwnWrite { get; } = (nint)(delegate* unmanaged[Cdecl]<void*, byte*, int, long, int>)&Write;

    private static void Enable(IoMethods** file)
    {
        if (file == null)
        {
            return;
        }

        // The file owns its state, and frees the state when it closes.
        var state = (State*)NativeMemory.Alloc((nuint)(sizeof(State) + BufferBytes));
        *state = new State { Methods = **file, Original = *file, End = -1 };
        state->Methods.Close = &Close;
        state->Methods.Read = &Read;
        state->Methods.Write = (delegate* unmanaged[Cdecl]<void*, byte*, int, long, int>)OwnWrite;
        state->Methods.Truncate = &Truncate;
        state->Methods.Sync = &Sync;
        state->Methods.FileSize = &FileSize;
        *file = &state->Methods;
    }

    private static State* StateOf(void* file) => *(State**)file;

    private static byte* BufferOf(State* state) => (byte*)(state + 1);

    // If this fails, the bytes are dropped: SQLite then gives up the transaction or the copy to which they belong.
    private static int Flush(void* file)
    {
        var state = StateOf(file);
        var held = state->Held;
        state->Held = 0;
        return held == 0 ? raw.SQLITE_OK : state->Original->Write(file, BufferOf(state), held, state->End - held);
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Write(void* file, byte* bytes, int count, long offset)
    {
        var state = StateOf(file);
        var mayHold = offset == state->End && count <= BufferBytes;
        if ((!mayHold || state->Held + count > BufferBytes) && Flush(file) is not raw.SQLITE_OK and var failure)
        {
            return failure;
        }

        var endsCommit = state->IsAfterCommitHeader;
        state->IsAfterCommitHeader = count == FrameHeaderBytes && Unsafe.ReadUnaligned<uint>(bytes + DatabaseSizeAt) != 0;
        state->End = offset + count;
        if (!mayHold)
        {
            return state->Original->Write(file, bytes, count, offset);
        }

        NativeMemory.Copy(bytes, BufferOf(state) + state->Held, (nuint)count);
        state->Held += count;
        return endsCommit ? Flush(file) : raw.SQLITE_OK;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Read(void* file, byte* bytes, int count, long offset) =>
        Flush(file) is not raw.SQLITE_OK and var failure ? failure : StateOf(file)->Original->Read(file, bytes, count, offset);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Truncate(void* file, long size) =>
        Flush(file) is not raw.SQLITE_OK and var failure ? failure : StateOf(file)->Original->Truncate(file, size);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Sync(void* file, int flags) =>
        Flush(file) is not raw.SQLITE_OK and var failure ? failure : StateOf(file)->Original->Sync(file, flags);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int FileSize(void* file, long* size) =>
        Flush(file) is not raw.SQLITE_OK and var failure ? failure : StateOf(file)->Original->FileSize(file, size);

    // Bytes that are still held belong to no commit. After a disk error, they must not be written.
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Close(void* file)
    {
        var state = StateOf(file);
        var original = state->Original;
        *(IoMethods**)file = original;
        NativeMemory.Free(state);
        return original->Close(file);
    }

    /// <summary>Begins with the file's methods, so that each method finds the state. The buffer follows the state.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct State
    {
        public IoMethods Methods;
        public IoMethods* Original;

        // Where the previous write ended. The held bytes end there, too.
        public long End;
        public int Held;
        public bool IsAfterCommitHeader;
    }
}
