using System.Buffers.Binary;
using Keva.Journal.Checkpoints;
using Keva.Journal.Directories;
using Keva.Journal.Storage;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Journal.Sqlite;

/// <summary>
/// A connection to a checkpoint file. The file contains blocks of records in the order of their keys, and one metadata row that describes
/// the stored state. Only one thread at a time may use the connection.
/// </summary>
internal sealed class CheckpointFile : IDisposable
{
    private const int ApplicationId = 0x4b76_4331;

    // A node has a file for each of its Raft groups, and SQLite's caches lie outside of the node's memory plan. Blocks are read and written
    // in the order of their keys, so a cache helps only with the few pages on the way to the present block.
    private const string SmallCache = "PRAGMA cache_size=-384";

    private const long MinKeptWalBytes = 16 << 20;
    private const int FreeBytesPerKeptByte = 32;

    private static readonly SqliteFormat Format = new(
        "checkpoint",
        ApplicationId,
        Version: 2,
        $"""
        {CheckpointBlockTable.Schema};
        CREATE TABLE checkpoint (
            id INTEGER PRIMARY KEY CHECK (id = 1),
            applied_index INTEGER NOT NULL,
            applied_term INTEGER NOT NULL,
            revision INTEGER NOT NULL,
            state_hash BLOB NOT NULL,
            configuration BLOB NOT NULL,
            record_count INTEGER NOT NULL,
            record_checksum INTEGER NOT NULL,
            crc INTEGER NOT NULL)
        """);

    private readonly string path;
    private readonly SqliteDatabase database;
    private readonly Lazy<CheckpointBlockTable> blocks;
    private readonly IncrementalVacuum vacuum;

    private CheckpointFile(string path, SqliteDatabase database)
    {
        this.path = path;
        this.database = database;
        vacuum = new IncrementalVacuum(database, CheckpointBlockTable.PageSize, stepBytes: 4 << 20);
        blocks = new Lazy<CheckpointBlockTable>(() => new CheckpointBlockTable(database, path), isThreadSafe: false);
    }

    /// <summary>Opens the file for writing changes, or creates an empty one if there is none.</summary>
    public static CheckpointFile OpenForWriting(string path)
    {
        // The previous process may have died before it had synced the write-ahead log. Make that log durable now, because the node
        // trims its journal up to the end of the checkpoint that it loads from this file.
        DataSync.Rewrite(path + "-wal");
        var file = Open(
            path,
            SqliteDatabase.OpenOrCreate,
            verify: Format.CreateOrVerify,
            $"PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA fullfsync=ON; PRAGMA wal_autocheckpoint=0; {SmallCache}");
        file.database.EnableGradualSync();
        return file;
    }

    /// <summary>
    /// Creates a file for a received checkpoint. After a crash, the node deletes the unfinished file when it restarts, so the file need not
    /// be crash-safe. SQLite therefore keeps its rollback journal in memory, and uses it only to undo failed statements.
    /// </summary>
    public static CheckpointFile Create(string path) => Open(
        path,
        SqliteDatabase.OpenOrCreate,
        verify: Format.CreateOrVerify,
        $"PRAGMA locking_mode=EXCLUSIVE; PRAGMA journal_mode=MEMORY; PRAGMA synchronous=OFF; {SmallCache}");

    /// <summary>
    /// Opens a second connection that reads a snapshot of the file's current content. The first connection can keep writing meanwhile.
    /// </summary>
    public static CheckpointFile OpenSnapshot(string path) =>
        Open(path, SqliteDatabase.OpenReadOnly, verify: null, $"{SmallCache}; BEGIN");

    /// <summary>Syncs a file to disk, no matter which process wrote it. Does nothing if the file does not exist.</summary>
    public static void Sync(string filePath)
    {
        if (File.Exists(filePath))
        {
            using var handle = File.OpenHandle(filePath, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            FileSync.Flush(handle, filePath);
        }
    }

    /// <summary>Reads the description of the state in the file; null if nothing was ever written to the file.</summary>
    /// <exception cref="StorageException">The file is damaged.</exception>
    public (CheckpointMetadata Metadata, CheckpointTotals Totals)? ReadMetadata()
    {
        using var select = database.Prepare(
            "SELECT applied_index, applied_term, revision, state_hash, configuration, record_count, record_checksum, crc FROM checkpoint");
        if (!select.Step())
        {
            return null;
        }

        var stateHash = select.Blob(3);
        if (stateHash.Length != CheckpointChecksum.StateHashSize)
        {
            throw Corrupt(path, "the hash of its state is malformed");
        }

        var hash = BinaryPrimitives.ReadUInt128LittleEndian(stateHash);
        if (!ClusterConfigurationCodec.TryDecode(select.Blob(4), out var configuration))
        {
            throw Corrupt(path, "its cluster configuration is malformed");
        }

        var metadata = new CheckpointMetadata(
            new EntryId(new LogIndex(select.Integer(0)), new Term(select.Integer(1))),
            select.Integer(2),
            hash,
            configuration)
        {
            Terms = CheckpointTermTable.Read(database, path),
        };
        var totals = new CheckpointTotals(select.Integer(5), select.Integer(6));
        return CheckpointChecksum.Compute(metadata, totals) == select.Integer(7)
            ? (metadata, totals)
            : throw Corrupt(path, "the checksum of its description does not match");
    }

    /// <summary>Returns a reader for the records in the order of their keys.</summary>
    public CheckpointReader Read() => new(database, path);

    /// <summary>Writes all changes and the metadata in one transaction. If that fails, the transaction is rolled back.</summary>
    public void Write(ReadOnlySpan<CheckpointChange> delta, CheckpointMetadata metadata)
    {
        database.RequireNotMoved();
        database.Execute("BEGIN IMMEDIATE");
        try
        {
            var totals = ReadMetadata()?.Totals ?? default;
            for (; delta is [{ RangeEnd: { } end } range, ..]; delta = delta[1..])
            {
                new CheckpointRangeDeletion(database, path, blocks.Value).Run(range.Key.ToArray(), end, ref totals);
            }

            blocks.Value.Apply(new OrderedChanges(delta), ref totals);
            WriteMetadata(metadata, totals);
            RequireSpaceToGrow();
            database.Execute("COMMIT");
        }
        catch
        {
            database.RollBack();
            throw;
        }
    }

    /// <summary>Adds records to a file that has no metadata yet: either all of them or none.</summary>
    /// <param name="totals">The totals of the earlier records. If the call succeeds, they include the new records.</param>
    public void Add(ReadOnlySpan<CheckpointRecord> records, ref CheckpointTotals totals)
    {
        var sum = totals;
        var changes = new CheckpointChange[records.Length];
        for (var i = 0; i < changes.Length; i++)
        {
            changes[i] = new CheckpointChange(records[i].Key, records[i]);
        }

        database.Execute("BEGIN IMMEDIATE");
        try
        {
            blocks.Value.Apply(new OrderedChanges(changes), ref sum);
            database.Execute("COMMIT");
        }
        catch
        {
            database.RollBack();
            throw;
        }

        totals = sum;
    }

    public void WriteMetadata(CheckpointMetadata metadata, CheckpointTotals totals)
    {
        Span<byte> stateHash = stackalloc byte[CheckpointChecksum.StateHashSize];
        BinaryPrimitives.WriteUInt128LittleEndian(stateHash, metadata.StateHash);
        using var replace = database.Prepare("INSERT OR REPLACE INTO checkpoint VALUES (1, ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)");
        replace.Bind(1, metadata.Applied.Index.Value);
        replace.Bind(2, metadata.Applied.Term.Value);
        replace.Bind(3, metadata.Revision);
        replace.Bind(4, stateHash);
        replace.Bind(5, ClusterConfigurationCodec.Encode(metadata.Configuration).Span);
        replace.Bind(6, totals.Count);
        replace.Bind(7, totals.ChecksumSum);
        replace.Bind(8, CheckpointChecksum.Compute(metadata, totals));
        replace.Run();
        CheckpointTermTable.Write(database, metadata.Terms);
    }

    /// <summary>
    /// Copies the write-ahead log into the main file and empties it. Returns false if an open snapshot still needs the
    /// log.
    /// </summary>
    public bool TryTruncateWal() => database.CheckpointWal(truncate: true);

    /// <summary>Like <see cref="TryTruncateWal"/>, but the log keeps its length, and the next commit overwrites it.</summary>
    public bool TryRewindWal() => database.CheckpointWal(truncate: false);

    /// <summary>
    /// Whether the write-ahead log is long, and the disk can spare its space. To grow again, the log would need new pages of memory and new
    /// blocks of the disk, and each sync would have to write the file system's metadata.
    /// </summary>
    public bool IsWalWorthKeeping() =>
        new FileInfo(path + "-wal") is { Exists: true, Length: >= MinKeptWalBytes and var bytes }
        && DiskSpace.FreeBytesFor(path) > FreeBytesPerKeptByte * bytes;

    /// <inheritdoc cref="IncrementalVacuum.TryRelease"/>
    public bool TryShrink() => vacuum.TryRelease(isUrgent: false);

    /// <summary>Forbids all further writes, including those that closing the file would cause.</summary>
    public void Abandon() => database.LeaveFilesOnClose();

    public static StorageException Corrupt(string path, string damage) => new(new StorageProblem(
        StorageProblemKind.Corrupt,
        $"{path}: {damage}. Check the disk. Then {NodeReplacement.Advice}"));

    public void Dispose()
    {
        if (blocks.IsValueCreated)
        {
            blocks.Value.Dispose();
        }

        database.Dispose();
    }

    /// <summary>The connection. Only the thread that uses this file may use it.</summary>
    internal SqliteDatabase Database => database;

    private static CheckpointFile Open(
        string path, Func<string, SqliteDatabase> open, Action<SqliteDatabase, string>? verify, string configuration)
    {
        var connection = open(path);
        try
        {
            // The page size takes effect only if the file is new.
            connection.Execute($"PRAGMA page_size={CheckpointBlockTable.PageSize}");
            IncrementalVacuum.EnableIfNew(connection);
            connection.Execute(configuration);
            verify?.Invoke(connection, path);
            return new CheckpointFile(path, connection);
        }
        catch
        {
            connection.LeaveFilesOnClose();
            connection.Dispose();
            throw;
        }
    }

    /// <summary>
    /// A commit stays in the write-ahead log until the file can grow to take it. If the disk has no space for that, the log would keep the
    /// last free space for good, and no deletion could be written any more.
    /// </summary>
    private void RequireSpaceToGrow()
    {
        if (LacksSpaceFor(PagesBeyondFile()))
        {
            // A deletion may have taken new pages before it freed old ones. Move the new pages into the freed ones.
            database.Execute($"PRAGMA incremental_vacuum({PagesBeyondFile()})");
            if (LacksSpaceFor(PagesBeyondFile()))
            {
                throw SqliteFailure.Translate(path, SQLitePCL.raw.SQLITE_FULL, 0, "the file has no space to grow", "COMMIT");
            }
        }
    }

    private bool LacksSpaceFor(long pages)
    {
        // Before the file grows, the commit writes the pages in SQLite's cache, and the journal may empty its own write-ahead log.
        const long MaxMarginBytes = 28 << 20;
        var growth = pages * CheckpointBlockTable.PageSize;
        return growth > 0 && DiskSpace.FreeBytesFor(path) < growth + Math.Min(4 * growth, MaxMarginBytes);
    }

    private long PagesBeyondFile() =>
        database.QueryInteger("PRAGMA page_count")
        - (new FileInfo(path) is { Exists: true } file ? file.Length / CheckpointBlockTable.PageSize : 0);
}
