using Keva.Journal.Checkpoints;
using Keva.Journal.Sqlite;
using Keva.Journal.Storage;

namespace Keva.Journal;

/// <summary>
/// The checkpoint in a SQLite file. The store has a thread of its own for writing, loading and receiving. Each open snapshot has its own
/// thread, too.
/// </summary>
internal sealed class SqliteCheckpointStore : ICheckpointStore
{
    // Load delivers at most this many records at a time, so that their array stays below 85,000 bytes. The garbage collector puts larger
    // arrays into its oldest generation, and frees them only in a full collection.
    private const int LoadChunkRecords = 1024;

    // Limits the size of each chunk that Load delivers. Several chunks are in memory at the same time, so without this limit, loading large
    // values could take twice as much memory as the state itself.
    private const int LoadChunkBytes = 1024 * 1024;

    private readonly string path;
    private readonly string incomingPath;
    private readonly WorkerThread worker = new("keva-checkpoint");

    // Protects the list of open snapshots. The lock is needed because each snapshot closes on its own thread.
    private readonly Lock gate = new();
    private readonly List<SqliteCheckpointSnapshot> snapshots = [];

    // Only the worker thread uses these fields.
    private CheckpointFile? file;
    private SqliteIncomingCheckpoint? incoming;
    private StorageProblem? broken;
    private bool isShrinkPosted;
    private bool hadLongWal;
    private bool isClosed;

    private SqliteCheckpointStore(string path)
    {
        this.path = path;
        incomingPath = Path.ChangeExtension(path, ".incoming" + Path.GetExtension(path));
    }

    /// <summary>
    /// Opens the checkpoint, or creates an empty one if there is none. Deletes any files left over from an interrupted snapshot transfer.
    /// If the file has the old format 1, converts it to the present format first.
    /// </summary>
    /// <exception cref="StorageException">The file cannot be opened, is damaged, is not a checkpoint, or has a newer format.</exception>
    public static SqliteCheckpointStore Open(string path)
    {
        var store = new SqliteCheckpointStore(path);
        store.file = store.OpenFile();
        return store;
    }

    /// <summary>
    /// Like <see cref="Open"/>, but does not wait for the disk: the first <see cref="Load"/> opens the file, and reports any failure to do
    /// so. Call no other method before <see cref="Load"/>.
    /// </summary>
    public static SqliteCheckpointStore OpenWithLoad(string path) => new(path);

    /// <summary>The current file. Only the store's thread may use it.</summary>
    internal CheckpointFile CurrentFile => file!;

    public void Load(ICheckpointLoad load) => Post(() =>
    {
        try
        {
            file ??= OpenFile();
            CheckpointMetadata? metadata;
            using (var ahead = new PipelinedCheckpointLoad(load))
            {
                metadata = ReadAll(ahead);
            }

            load.Loaded(metadata);
        }
        catch (StorageException e)
        {
            load.Refused(e.Problem);
        }
    });

    public void Write(Func<ReadOnlyMemory<CheckpointChange>> changes, CheckpointMetadata metadata, Action<StorageProblem?> completed) =>
        Post(() =>
        {
            // If this write fills the disk, the log can give the space back only if it holds no earlier commit.
            RunGuarded(() => RunWrite(() => TryEmptyWal()));
            completed(RunGuarded(() => RunWrite(() => file!.Write(changes().Span, metadata))));

            // Empty the write-ahead log only after reporting the result of the write, so that the caller does not have to wait for the
            // emptying. But empty it before the next write, so that the log does not grow indefinitely.
            Shrink();
        });

    public void OpenSnapshot(int chunkBytes, Action<SnapshotOpening> completed) => Post(() =>
    {
        SqliteCheckpointSnapshot? snapshot = null;
        var problem = RunGuarded(() => snapshot = OpenSnapshot(chunkBytes));
        completed(new SnapshotOpening(snapshot, problem));
    });

    public void BeginReceive(Action<ReceiveOpening> completed) => Post(() =>
    {
        var problem = RunGuarded(() =>
        {
            incoming?.End();
            DeleteIncoming(incomingPath);
            incoming = new SqliteIncomingCheckpoint(this, incomingPath);
        });
        completed(new ReceiveOpening(problem is null ? incoming : null, problem));
    });

    /// <summary>
    /// Finishes all requested work, closes the files and waits until they are closed. After this call, no more results are reported.
    /// </summary>
    public void Dispose()
    {
        worker.TryPost(() =>
        {
            incoming?.End();
            EndSnapshots();
            file?.Dispose();
            isClosed = true;
        });
        worker.Complete();
        worker.Join();
    }

    /// <summary>Empties the write-ahead log, and returns free pages to the file system. Other work can run between two steps.</summary>
    private void Shrink()
    {
        // An open snapshot keeps the write-ahead log from being emptied, and each step would make that log longer.
        var hasShrunk = false;
        RunGuarded(() => RunWrite(() => hasShrunk = !isClosed && TryEmptyWal() && file!.TryShrink()));
        if (hasShrunk && !isShrinkPosted)
        {
            isShrinkPosted = true;
            Post(() =>
            {
                isShrinkPosted = false;
                Shrink();
            });
        }
    }

    private bool TryEmptyWal()
    {
        if (!file!.IsWalWorthKeeping())
        {
            return file.TryTruncateWal();
        }

        // Only the second long log in a row shows that further ones will follow.
        worker.RunWhenIdle(OnIdle);
        var isEmpty = hadLongWal ? file.TryRewindWal() : file.TryTruncateWal();
        hadLongWal = true;
        return isEmpty;
    }

    private void OnIdle()
    {
        hadLongWal = false;
        RunGuarded(() => RunWrite(() => _ = isClosed || file!.TryTruncateWal()));
    }

    private CheckpointFile OpenFile()
    {
        try
        {
            DeleteIncoming(incomingPath);
            var opened = CheckpointFile.OpenForWriting(path);
            DirectorySync.Flush(Path.GetDirectoryName(Path.GetFullPath(path))!);
            return opened;
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException and not StorageException)
        {
            throw new StorageException(new StorageProblem(StorageProblemKind.InputOutput, $"{path}: {e.Message}"), e);
        }
    }

    /// <summary>Runs an action on the store's thread.</summary>
    internal void Post(Action work) => worker.TryPost(work);

    /// <summary>A snapshot has closed its connection.</summary>
    internal void OnSnapshotEnded(SqliteCheckpointSnapshot snapshot)
    {
        lock (gate)
        {
            snapshots.Remove(snapshot);
        }
    }

    /// <summary>Deletes the file of an incoming checkpoint that was abandoned.</summary>
    internal void Discard(SqliteIncomingCheckpoint given)
    {
        if (incoming == given)
        {
            incoming = null;
            RunGuarded(() => DeleteIncoming(incomingPath));
        }
    }

    /// <summary>Replaces the current checkpoint with a complete and durable file.</summary>
    /// <exception cref="StorageException">
    /// The replacement failed. After a transient problem, the old checkpoint is still in place.
    /// </exception>
    internal void Replace(string completePath)
    {
        if (broken is not null)
        {
            throw new StorageException(broken);
        }

        EndSnapshots();

        // SQLite finds a write-ahead log only by its name. The old log must be empty before the new file is renamed to replace the old one.
        // Otherwise, after a crash right after the rename, SQLite would apply the old log to the new file.
        var isEmpty = false;
        RunWrite(() => isEmpty = file!.TryTruncateWal());
        if (!isEmpty)
        {
            throw new StorageException(
                new StorageProblem(StorageProblemKind.InUse, $"{path}: the checkpoint is in use and cannot be replaced"));
        }

        file!.Dispose();
        file = null;
        try
        {
            // The old log is deleted. Make that durable before the new file gets the old name.
            var directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
            DirectorySync.Flush(directory);
            File.Move(completePath, path, overwrite: true);
            DirectorySync.Flush(directory);
            file = CheckpointFile.OpenForWriting(path);

            // The new log's name must be durable, too. SQLite syncs the directory, but ignores a failure.
            DirectorySync.Flush(directory);
            incoming = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            broken = new StorageProblem(
                StorageProblemKind.InputOutput, $"{path}: the received checkpoint could not be put in place. {e.Message}");
            throw new StorageException(broken, e);
        }
    }

    private static void DeleteIncoming(string incomingPath)
    {
        File.Delete(incomingPath);
        File.Delete(incomingPath + "-journal");
    }

    private SqliteCheckpointSnapshot? OpenSnapshot(int chunkBytes)
    {
        var view = CheckpointFile.OpenSnapshot(path);
        try
        {
            if (view.ReadMetadata() is not { } content)
            {
                view.Dispose();
                return null;
            }

            var snapshot = new SqliteCheckpointSnapshot(this, view, path, content.Metadata, content.Totals, chunkBytes);
            lock (gate)
            {
                snapshots.Add(snapshot);
            }

            return snapshot;
        }
        catch
        {
            view.Dispose();
            throw;
        }
    }

    private void EndSnapshots()
    {
        SqliteCheckpointSnapshot[] open;
        lock (gate)
        {
            open = [.. snapshots];
        }

        foreach (var snapshot in open)
        {
            snapshot.End();
        }
    }

    private CheckpointMetadata? ReadAll(PipelinedCheckpointLoad load)
    {
        if (broken is not null || file is null)
        {
            throw new StorageException(broken!);
        }

        var content = file.ReadMetadata();
        if (content is { } described)
        {
            load.Describe(described.Metadata, described.Totals.Count);
        }

        var chunk = new List<CheckpointRecord>(LoadChunkRecords);
        var chunkBytes = 0L;
        using var reader = file.Read();
        for (var more = reader.Seek([]); more; more = reader.Next())
        {
            var record = reader.Record();
            chunk.Add(record);
            chunkBytes += record.Size;
            if (chunk.Count == LoadChunkRecords || chunkBytes >= LoadChunkBytes)
            {
                load.Records([.. chunk]);
                chunk.Clear();
                chunkBytes = 0;
            }
        }

        var found = reader.Totals;
        if (found != (content?.Totals ?? default))
        {
            throw CheckpointFile.Corrupt(
                path, $"it has {found.Count} records and should have {content?.Totals.Count ?? 0}, or some of them are older than others");
        }

        if (chunk.Count > 0)
        {
            load.Records([.. chunk]);
        }

        return content?.Metadata;
    }

    private StorageProblem? RunGuarded(Action step) => broken ?? StorageProblem.Catch(path, step);

    /// <summary>
    /// Runs a step that writes to the current file. After a problem that is not transient, the store writes nothing more: see
    /// <see cref="StorageProblemKind.InputOutput"/>.
    /// </summary>
    private void RunWrite(Action step)
    {
        try
        {
            step();
        }
        catch (StorageException e) when (!e.Problem.IsTransient)
        {
            broken = e.Problem;
            file!.Abandon();
            throw;
        }
    }
}
