using Keva.Journal.Checkpoints;
using Keva.Journal.Storage;
using Keva.Raft;

namespace Keva.Journal.Sqlite;

/// <summary>
/// An open snapshot: a read transaction that has its own connection and its own thread. So reading the snapshot and writing to the
/// checkpoint do not wait for each other.
/// </summary>
internal sealed class SqliteCheckpointSnapshot : ICheckpointSnapshot
{
    private readonly SqliteCheckpointStore store;
    private readonly CheckpointFile file;
    private readonly string path;
    private readonly CheckpointReader reader;
    private readonly CheckpointTotals totals;
    private readonly int chunkBytes;
    private readonly WorkerThread worker = new("keva-snapshot");

    // For each chunk found so far, the key at which the chunk begins. The first chunk begins with the empty key, which comes before all
    // others.
    private readonly List<byte[]> firstKeys = [[]];
    private long? lastChunk;

    // The chunk that begins at the reader's current record. Reading this chunk needs no search.
    private long? readerPosition;

    // Whether the reader has moved from the first record to the current one without a search, and so has read every block on the way.
    private bool hasReadAll;

    public SqliteCheckpointSnapshot(
        SqliteCheckpointStore store, CheckpointFile file, string path, CheckpointMetadata metadata, CheckpointTotals totals, int chunkBytes)
    {
        this.store = store;
        this.file = file;
        this.path = path;
        this.chunkBytes = chunkBytes;
        Metadata = metadata;
        this.totals = totals;
        reader = file.Read();
    }

    public CheckpointMetadata Metadata { get; }

    public long RecordCount => totals.Count;

    public void Read(long chunkNumber, Action<ChunkReading> completed)
    {
        if (!worker.TryPost(() => completed(ReadChunk(chunkNumber))))
        {
            store.Post(() =>
                completed(new ChunkReading(Chunk: null, new StorageProblem(StorageProblemKind.Closed, "the snapshot was closed"))));
        }
    }

    public void Dispose()
    {
        worker.TryPost(() =>
        {
            reader.Dispose();
            file.Dispose();
            store.OnSnapshotEnded(this);
        });
        worker.Complete();
    }

    /// <summary>Ends the snapshot and waits until its connection is closed.</summary>
    public void End()
    {
        Dispose();
        worker.Join();
    }

    private ChunkReading ReadChunk(long number)
    {
        try
        {
            // A resumed transfer may ask for a chunk before this object has read the chunks that precede it. Read all earlier chunks first,
            // to find the key at which that chunk begins.
            while (firstKeys.Count <= number && lastChunk is null)
            {
                ReadKnown(firstKeys.Count - 1);
            }

            Invariant.Check(number >= 0 && number < firstKeys.Count, "the requested chunk belongs to the snapshot");
            return new ChunkReading(ReadKnown((int)number), Problem: null);
        }
        catch (StorageException e)
        {
            readerPosition = null;
            return new ChunkReading(Chunk: null, e.Problem);
        }
    }

    private CheckpointChunk ReadKnown(int number)
    {
        var goesOn = readerPosition == number;
        hasReadAll = goesOn ? hasReadAll : number == 0;
        var more = goesOn || reader.Seek(firstKeys[number]);
        readerPosition = null;
        var records = new List<CheckpointRecord>();
        var bytes = 0L;
        while (more)
        {
            var record = reader.Record();
            bytes += record.Size;
            if (bytes > chunkBytes && records.Count > 0)
            {
                break;
            }

            records.Add(record);
            more = reader.Next();
        }

        if (!more)
        {
            if (hasReadAll && reader.Totals != totals)
            {
                throw CheckpointFile.Corrupt(path, "blocks are missing: the records do not add up to what its description says");
            }

            lastChunk = number;
        }
        else
        {
            readerPosition = number + 1;
            if (firstKeys.Count == number + 1)
            {
                firstKeys.Add(reader.Key());
            }
        }

        return new CheckpointChunk(number, [.. records], IsLast: !more);
    }
}
