using System.Diagnostics;
using Keva.Journal.Events;
using Keva.Journal.Rows;
using Keva.Journal.Storage;
using Keva.Raft;

namespace Keva.Journal.Sqlite;

/// <summary>
/// The rows of the journal in a SQLite file. The single connection uses exclusive locking, so SQLite keeps the index of
/// the write-ahead log in the memory of this process and not in a shared file. Each commit appends to the log once and
/// syncs it once.
/// </summary>
internal sealed class JournalFile : IJournalStorage
{
    private const int PageSize = 4096;

    // Rows are deleted in batches of this size. After each batch, the deletion checks whether it has used up its time.
    private const long DeletionStep = 8;
    private static readonly SqliteFormat Format = new(
        "journal",
        ApplicationId: 0x4b76_4a31,
        Version: 1,
        """
        CREATE TABLE journal (
            row_nr INTEGER PRIMARY KEY,
            persistence_id INTEGER NOT NULL,
            sequence_nr INTEGER NOT NULL,
            kind INTEGER NOT NULL,
            first_index INTEGER NOT NULL,
            last_index INTEGER NOT NULL,
            term INTEGER NOT NULL,
            payload BLOB NOT NULL,
            crc INTEGER NOT NULL)
        """);

    private readonly string path;
    private readonly JournalOptions options;
    private readonly SqliteDatabase database;
    private readonly DataSync log;
    private readonly TailFile tail;
    private readonly IncrementalVacuum vacuum;
    private readonly SqliteStatement begin;
    private readonly SqliteStatement commit;
    private readonly SqliteStatement insert;
    private readonly SqliteStatement delete;
    private long walBytes;
    private long walBytesAtNextCheckpoint;

    private JournalFile(string path, JournalOptions options, SqliteDatabase database, DataSync log, TailFile tail)
    {
        this.path = path;
        this.options = options;
        this.database = database;
        this.log = log;
        this.tail = tail;
        vacuum = new IncrementalVacuum(database, PageSize, stepBytes: 1 << 20);
        walBytesAtNextCheckpoint = options.CheckpointBytes;
        begin = database.Prepare("BEGIN IMMEDIATE");
        commit = database.Prepare("COMMIT");
        insert = database.Prepare("INSERT INTO journal VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)");
        delete = database.Prepare("DELETE FROM journal WHERE row_nr >= ?1 AND row_nr < ?2 AND persistence_id = ?3");
    }

    /// <summary>Opens the journal, or creates an empty one if there is none.</summary>
    /// <exception cref="StorageException">
    /// The file cannot be opened. If it is damaged, this is a <see cref="JournalCorruptException"/>.
    /// </exception>
    public static JournalFile Open(string path, JournalOptions options)
    {
        try
        {
            if (!File.Exists(path))
            {
                // Create the tables and close the file before PreallocateWal creates the write-ahead log. If the main file were still
                // empty, SQLite would delete that log.
                Connect(path).Dispose();
            }

            PreallocateWal(path + "-wal", options.CheckpointBytes);
            var connection = Connect(path);
            DataSync? wal = null;
            TailFile? tailFile = null;
            try
            {
                wal = DataSync.Open(path + "-wal");
                tailFile = TailFile.Open(path + "-tail");
                DirectorySync.Flush(Path.GetDirectoryName(Path.GetFullPath(path))!);
                return new JournalFile(path, options, connection, wal, tailFile);
            }
            catch
            {
                tailFile?.Dispose();
                wal?.Dispose();
                connection.LeaveFilesOnClose();
                connection.Dispose();
                throw;
            }
        }
        catch (StorageException e) when (e is { Problem.Kind: StorageProblemKind.Corrupt } and not JournalCorruptException)
        {
            throw new JournalCorruptException(path, row: null, e.Problem.Message, e);
        }
    }

    /// <summary>The connection. Only the thread that uses this file may use it.</summary>
    internal SqliteDatabase Database => database;

    public void Replay(JournalLedger ledger)
    {
        try
        {
            VerifyStructure();
            using var select = database.Prepare(
                "SELECT row_nr, persistence_id, sequence_nr, kind, first_index, last_index, term, payload, "
                + "crc FROM journal ORDER BY row_nr");
            while (select.Step())
            {
                ReplayRow(select, ledger);
            }
        }
        catch (StorageException e) when (e is { Problem.Kind: StorageProblemKind.Corrupt } and not JournalCorruptException)
        {
            throw new JournalCorruptException(path, row: null, e.Problem.Message, e);
        }

        ledger.FinishReplay(tail.Acknowledged);
    }

    public long Commit(IReadOnlyList<PreparedWrite> writes, RowDeletion? deletion)
    {
        database.RequireNotMoved();
        var deletedUpTo = 0L;
        if (deletion is { EndsGroup: true, Group: var ended })
        {
            // The tail file records each group's last durable event. Remove the group from that file before deleting the group's last rows.
            // Otherwise, the next start would report the rows as lost.
            Translate(() => tail.Forget(ended), "a change of the file that remembers acknowledged events");
        }

        try
        {
            begin.Run();
            for (var i = 0; i < writes.Count; i++)
            {
                foreach (ref readonly var row in writes[i].Rows.AsSpan())
                {
                    Insert(row);
                }
            }

            if (deletion is { } rows)
            {
                deletedUpTo = Delete(rows);
            }

            commit.Run();
            Invariant.Check(!database.HoldsLogBytes(), "a commit is written before it is synced");
            Sync();
        }
        catch (StorageException e) when (e.Problem.IsTransient)
        {
            database.RollBack();
            throw;
        }

        Acknowledge(writes);
        walBytes += (long)database.TakePagesWritten() * PageSize;
        return deletedUpTo;
    }

    public void Maintain(bool isIdle)
    {
        if (walBytes >= walBytesAtNextCheckpoint || (isIdle && walBytes >= options.IdleCheckpointBytes))
        {
            CheckpointWal();
        }
    }

    public void Probe()
    {
        database.RequireNotMoved();
        try
        {
            tail.GrowAndShrink();
        }
        catch (IOException e)
        {
            throw SqliteFailure.TranslateWrite(path, e, "a write that only tries whether the disk takes writes");
        }
    }

    // Once the write-ahead log is copied into the main file, SQLite overwrites the log from its beginning. So the next writes need no new
    // disk space.
    public void ReclaimSpace() => CheckpointWal();

    public bool TryShrink(bool isUrgent)
    {
        try
        {
            if (!vacuum.TryRelease(isUrgent))
            {
                return false;
            }
        }
        catch (StorageException e) when (e.Problem.IsTransient)
        {
            return false;
        }

        // The file gets shorter only when the write-ahead log is copied into it.
        CheckpointWal();
        return true;
    }

    public void Abandon() => database.LeaveFilesOnClose();

    public void Dispose()
    {
        begin.Dispose();
        commit.Dispose();
        insert.Dispose();
        delete.Dispose();
        database.Dispose();
        log.Dispose();
        tail.Dispose();
    }

    private static SqliteDatabase Connect(string path)
    {
        var connection = SqliteDatabase.OpenOrCreate(path);
        try
        {
            Configure(connection);
            Format.CreateOrVerify(connection, path);
            connection.CombineWrites();
            return connection;
        }
        catch
        {
            connection.LeaveFilesOnClose();
            connection.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Fills the write-ahead log with zeros, which SQLite treats as an empty log. Later commits then overwrite the zeros and do not make
    /// the file longer. That halves the time to sync a commit to disk, because the file's metadata does not change. Reserving the
    /// space without writing the zeros would not help: the first write to each block changes the metadata, too.
    /// </summary>
    private static void PreallocateWal(string walPath, long bytes)
    {
        if (new FileInfo(walPath) is { Exists: true, Length: > 0 })
        {
            // The process that wrote this log may have died before it had synced the log. After the replay, all
            // events in the log count as durable, so make them durable now.
            DataSync.Rewrite(walPath);
            return;
        }

        using var handle = PrivateFile.OpenHandle(walPath, FileShare.ReadWrite);

        // On a full disk, the checkpoints need a part of the last free space.
        var length = Math.Min(bytes, (DiskSpace.FreeBytesFor(walPath) ?? long.MaxValue) / 2);
        try
        {
            var zeros = new byte[64 << 10];
            for (var offset = 0L; offset < length; offset += zeros.Length)
            {
                RandomAccess.Write(handle, zeros, offset);
            }

            FileSync.Flush(handle, walPath);
        }
        catch (IOException e) when (SqliteFailure.TranslateWrite(walPath, e, "preallocation").Problem.IsTransient)
        {
            // The journal works without the preallocation, only slower. If the disk is full, the first write will report it.
            RandomAccess.SetLength(handle, 0);
        }
    }

    private static void Configure(SqliteDatabase database)
    {
        database.Execute($"PRAGMA page_size={PageSize}");

        // Set this before anything touches the write-ahead log. Otherwise, SQLite creates a shared-memory file.
        database.Execute("PRAGMA locking_mode=EXCLUSIVE");
        IncrementalVacuum.EnableIfNew(database);
        if (!string.Equals(database.QueryText("PRAGMA journal_mode=WAL"), "wal", StringComparison.Ordinal))
        {
            throw database.Failure(SQLitePCL.raw.SQLITE_CANTOPEN, "switch to the write-ahead log");
        }

        // With NORMAL, SQLite does not sync the write-ahead log after a commit. This class does that itself, in Sync. When
        // SQLite copies the log into the main file, it still syncs the files, just as it does with synchronous=FULL.
        database.Execute("PRAGMA synchronous=NORMAL; PRAGMA fullfsync=ON; PRAGMA secure_delete=OFF; PRAGMA temp_store=MEMORY");

        // The journal itself decides when to copy the write-ahead log into the main file. By default, SQLite does it during a commit, after
        // every thousand pages.
        database.Execute("PRAGMA wal_autocheckpoint=0");
    }

    /// <summary>
    /// Makes SQLite search for pages that are used twice or linked wrongly. The checksums of the rows do not reveal such damage. If the
    /// list of free pages is damaged, an insert could reuse a page that is in use and overwrite another row.
    /// </summary>
    private void VerifyStructure()
    {
        var verdict = database.QueryText("PRAGMA quick_check(1)");
        if (!string.Equals(verdict, "ok", StringComparison.Ordinal))
        {
            throw new JournalCorruptException(path, row: null, $"its pages do not fit together: {verdict}");
        }
    }

    private static void ReplayRow(SqliteStatement select, JournalLedger ledger)
    {
        var row = new JournalRow(
            select.Integer(0),
            new GroupId(unchecked((uint)select.Integer(1))),
            new LogEvent(
                select.Integer(2),
                (LogEventKind)select.Integer(3),
                select.Integer(4),
                select.Integer(5),
                select.Integer(6),
                select.Blob(7).ToArray()));
        ledger.Replay(row, unchecked((uint)select.Integer(8)));
    }

    /// <summary>
    /// Syncs the write-ahead log, which makes a commit durable. On Linux, this uses fdatasync(2). SQLite itself would use fsync(2),
    /// which also writes the file's modification time to disk. That would cause as many as 250 extra disk writes per second.
    /// </summary>
    private void Sync() => Translate(log.Flush, "synchronisation of the write-ahead log");

    private void Translate(Action write, string what)
    {
        try
        {
            write();
        }
        catch (IOException e)
        {
            throw SqliteFailure.Translate(path, SQLitePCL.raw.SQLITE_IOERR_FSYNC, e.HResult, e.Message, what);
        }
    }

    private void Insert(in JournalRow row)
    {
        insert.Bind(1, row.Number);
        insert.Bind(2, row.Group.Value);
        insert.Bind(3, row.Event.Sequence);
        insert.Bind(4, (long)row.Event.Kind);
        insert.Bind(5, row.Event.FirstIndex);
        insert.Bind(6, row.Event.LastIndex);
        insert.Bind(7, row.Event.Term);
        insert.Bind(8, row.Event.Payload.Span);
        insert.Bind(9, row.Checksum());
        insert.Run();
    }

    private long Delete(RowDeletion rows)
    {
        var started = Stopwatch.GetTimestamp();
        var next = rows.FirstRow;
        do
        {
            var end = Math.Min(next + DeletionStep, rows.EndRow);
            delete.Bind(1, next);
            delete.Bind(2, end);
            delete.Bind(3, rows.Group.Value);
            delete.Run();
            next = end;
        }
        while (next < rows.EndRow && Stopwatch.GetElapsedTime(started) < options.DeletionSlice);
        return next;
    }

    private void Acknowledge(IReadOnlyList<PreparedWrite> writes)
    {
        for (var i = 0; i < writes.Count; i++)
        {
            // If several writes of one group follow each other, the tail file needs only the sequence number of the last write.
            if (i + 1 == writes.Count || writes[i + 1].Group != writes[i].Group)
            {
                tail.Acknowledge(writes[i].Group, writes[i].LastSequence);
            }
        }
    }

    private void CheckpointWal()
    {
        try
        {
            if (database.CheckpointWal(truncate: false))
            {
                walBytes = 0;
            }

            walBytesAtNextCheckpoint = walBytes + options.CheckpointBytes;
        }
        catch (StorageException e) when (e.Problem.IsTransient)
        {
            // The disk has no space for a longer main file. The rows are safe in the log, which continues to grow. If
            // there is no space for the log either, the next commit reports it.
            walBytesAtNextCheckpoint = walBytes + options.CheckpointBytes / 4;
        }
    }
}
