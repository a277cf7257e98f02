using Keva.Journal.Checkpoints;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Backups.Files;

/// <summary>
/// Merges the snapshots of several Raft groups into one, in the order of the keys. The merged chunks can only be read
/// sequentially. A read completes synchronously if the reads of all groups do.
/// </summary>
/// <param name="groups">The name and the snapshot of each group, group 0 first.</param>
/// <param name="layout">
/// Says whose copy of a key counts, because a move leaves copies in two groups for a while. Null if the cluster has never moved keys.
/// </param>
internal sealed class MergedSnapshot(IReadOnlyList<(string Name, ICheckpointSnapshot Snapshot)> groups, Layout? layout)
    : ICheckpointSnapshot
{
    private const int ChunkBytes = 128 << 10;

    private static readonly Comparer<ReadOnlyMemory<byte>> ByBytes =
        Comparer<ReadOnlyMemory<byte>>.Create(static (one, other) => one.Span.SequenceCompareTo(other.Span));

    // The next record is known only when no group is left in this stack.
    private readonly Stack<Cursor> drained = new(groups.Select(group => new Cursor(group.Name, group.Snapshot)));
    private readonly PriorityQueue<Cursor, ReadOnlyMemory<byte>> ready = new(ByBytes);
    private ReadOnlyMemory<byte> lastKey;

    /// <summary>The metadata of group 0, but with the highest revision of any group.</summary>
    public CheckpointMetadata Metadata { get; } =
        groups[0].Snapshot.Metadata with { Revision = groups.Max(group => group.Snapshot.Metadata.Revision) };

    /// <summary>An upper bound: it includes the records that the merge leaves out.</summary>
    public long RecordCount { get; } = groups.Sum(group => group.Snapshot.RecordCount);

    public void Read(long chunkNumber, Action<ChunkReading> completed) => _ = ReadAsync(chunkNumber, completed);

    public void Dispose()
    {
        foreach (var (_, snapshot) in groups)
        {
            snapshot.Dispose();
        }
    }

    private async Task ReadAsync(long chunkNumber, Action<ChunkReading> completed)
    {
        var records = new List<CheckpointRecord>();
        var bytes = 0L;
        while (bytes < ChunkBytes && drained.Count + ready.Count > 0)
        {
            if (drained.TryPop(out var cursor))
            {
                var reading = await cursor.ReadAsync();
                if (reading.Chunk is null)
                {
                    completed(reading);
                    return;
                }
            }
            else
            {
                cursor = ready.Dequeue();
                var record = cursor.Take();
                if ((layout is null || layout.OwnerOf(record.Key.Span) == cursor.Name) && !record.Key.Span.SequenceEqual(lastKey.Span))
                {
                    records.Add(record);
                    lastKey = record.Key;
                    bytes = bytes + record.Size;
                }
            }

            Enqueue(cursor);
        }

        completed(new ChunkReading(new CheckpointChunk(chunkNumber, [.. records], drained.Count + ready.Count == 0), null));
    }

    private void Enqueue(Cursor cursor)
    {
        if (cursor.NextKey is { } key)
        {
            // The store's own records come last, and only those of group 0 matter.
            if (cursor.Name == RaftGroup.MainName || !SystemKeys.Contains(key.Span))
            {
                ready.Enqueue(cursor, key);
            }
        }
        else if (cursor.HasMoreChunks)
        {
            drained.Push(cursor);
        }
    }

    private sealed class Cursor(string name, ICheckpointSnapshot snapshot)
    {
        private CheckpointRecord[] records = [];
        private int next;
        private long nextChunk;

        public string Name => name;

        public bool HasMoreChunks { get; private set; } = true;

        public ReadOnlyMemory<byte>? NextKey => next < records.Length ? records[next].Key : default(ReadOnlyMemory<byte>?);

        public CheckpointRecord Take() => records[next++];

        public async Task<ChunkReading> ReadAsync()
        {
            var done = new TaskCompletionSource<ChunkReading>(TaskCreationOptions.RunContinuationsAsynchronously);
            snapshot.Read(nextChunk++, done.SetResult);
            var reading = await done.Task;
            records = reading.Chunk?.Records ?? [];
            next = 0;
            HasMoreChunks = reading.Chunk is { IsLast: false };
            return reading;
        }
    }
}
