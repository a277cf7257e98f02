namespace Keva.Journal.Checkpoints;

/// <summary>
/// Stores the key-value state on disk. From time to time, the node writes a delta: the changes since its previous write. No method waits
/// for the disk. Instead, the store reports each result by calling an action on one of its own threads. The store calls its actions one at
/// a time. Each open snapshot also calls its own actions one at a time. In the simulator, the simulator's scheduler calls the actions. An
/// action must return at once and must not throw. After a transient problem (<see cref="StorageProblem.IsTransient"/>), nothing has
/// changed, and the caller can repeat the call. After any other problem with a write, the store refuses all further writes.
/// </summary>
internal interface ICheckpointStore : IDisposable
{
    /// <summary>Reads and verifies the whole checkpoint, in the order of the keys.</summary>
    void Load(ICheckpointLoad load);

    /// <summary>
    /// Writes a delta: the changes since the previous write, either all of them or none. Calls <paramref name="completed"/> with null when
    /// the changes are durable.
    /// </summary>
    /// <param name="changes">
    /// Returns the changes. The store may call this function on any thread, so that the caller's thread need not collect what may be
    /// hundreds of thousands of changes. If a key occurs twice, its last change counts.
    /// </param>
    /// <param name="metadata">Describes the state that the checkpoint contains after these changes.</param>
    void Write(Func<ReadOnlyMemory<CheckpointChange>> changes, CheckpointMetadata metadata, Action<StorageProblem?> completed);

    /// <summary>
    /// Opens a snapshot of the checkpoint as of the last completed write. Later writes do not change the snapshot. While a snapshot is
    /// open, SQLite's write-ahead log cannot shrink, so close the snapshot as soon as possible.
    /// </summary>
    /// <param name="chunkBytes">
    /// The maximum total size of the records in one chunk (<see cref="CheckpointRecord.Size"/>). A larger record gets a chunk of its own.
    /// </param>
    void OpenSnapshot(int chunkBytes, Action<SnapshotOpening> completed);

    /// <summary>
    /// Begins to receive a checkpoint from another node. The current checkpoint stays in place meanwhile. Only one checkpoint can be
    /// received at a time, so this call discards any unfinished transfer.
    /// </summary>
    void BeginReceive(Action<ReceiveOpening> completed);
}

/// <summary>Receives the content of a checkpoint while the store reads it.</summary>
internal interface ICheckpointLoad
{
    /// <summary>
    /// Describes the checkpoint and says how many records will follow. Not called if nothing was ever written to the
    /// checkpoint.
    /// </summary>
    void Describe(CheckpointMetadata metadata, long recordCount);

    /// <summary>The next records, in the order of their keys. The array belongs to the receiver.</summary>
    void Records(CheckpointRecord[] records);

    /// <summary>
    /// The whole checkpoint was read and verified. The metadata is null if nothing was ever written to the checkpoint. The content is
    /// consistent, but it may be too old: if the end of the checkpoint's write-ahead log was lost, the last writes are missing. The journal
    /// reveals such a loss. After each completed checkpoint write, the node trims from the journal the entries that the checkpoint now
    /// covers. So if such a write is lost, there is a gap between the end of the checkpoint and the start of the journal.
    /// </summary>
    void Loaded(CheckpointMetadata? metadata);

    /// <summary>The checkpoint cannot be used. The receiver must discard all records and metadata that it has received.</summary>
    void Refused(StorageProblem problem);
}

/// <summary>A snapshot, or the reason why there is none. Both are null if nothing was ever written to the checkpoint.</summary>
internal readonly record struct SnapshotOpening(ICheckpointSnapshot? Snapshot, StorageProblem? Problem);

/// <summary>An incoming checkpoint, or the reason why there is none.</summary>
internal readonly record struct ReceiveOpening(IIncomingCheckpoint? Incoming, StorageProblem? Problem);

/// <summary>A chunk, or the reason why there is none.</summary>
internal readonly record struct ChunkReading(CheckpointChunk? Chunk, StorageProblem? Problem);

/// <summary>
/// A consistent state of the checkpoint that can be read in chunks. Dispose returns without waiting for the snapshot to close.
/// </summary>
internal interface ICheckpointSnapshot : IDisposable
{
    CheckpointMetadata Metadata { get; }

    /// <summary>How many records the snapshot contains.</summary>
    long RecordCount { get; }

    /// <summary>
    /// Reads a chunk. The same number always returns the same records, so an interrupted transfer can continue at any chunk. The number
    /// must not be higher than that of the last chunk. The read fails with <see cref="StorageProblemKind.Closed"/> if the snapshot was
    /// disposed of, or if a received checkpoint has replaced the checkpoint that the snapshot belongs to.
    /// </summary>
    void Read(long chunkNumber, Action<ChunkReading> completed);
}

/// <summary>
/// A checkpoint that another node is sending. Calls take effect in order. Until <see cref="Install"/> is called, disposing of this object
/// or ending the process discards the received records.
/// </summary>
internal interface IIncomingCheckpoint : IDisposable
{
    /// <summary>Adds records. A record replaces an earlier one with the same key, so receiving a chunk twice does no harm.</summary>
    void Add(ReadOnlyMemory<CheckpointRecord> records, Action<StorageProblem?> completed);

    /// <summary>
    /// Makes the received checkpoint durable and replaces the current one atomically. This closes all open snapshots of the old checkpoint.
    /// After a transient problem, the old checkpoint is still in place, and the caller can repeat the call.
    /// </summary>
    void Install(CheckpointMetadata metadata, Action<StorageProblem?> completed);
}
