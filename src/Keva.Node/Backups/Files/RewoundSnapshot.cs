using Keva.Journal.Checkpoints;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Group.State;
using Keva.Store;

namespace Keva.Node.Backups.Files;

/// <summary>Shows a group's snapshot as it was at an earlier revision. The chunks can only be read sequentially.</summary>
/// <param name="earlier">Must have the keys of all changes up to the snapshot's own revision.</param>
internal sealed class RewoundSnapshot(ICheckpointSnapshot snapshot, UndoRecords earlier) : ICheckpointSnapshot
{
    private const int ChunkBytes = 128 << 10;

    private readonly Queue<KeyValuePair<ReadOnlyMemory<byte>, KeyValueRecord>> replacements = new(earlier.All);
    private readonly Queue<CheckpointRecord> unread = new();
    private CheckpointRecord? leftOver;
    private long nextChunk;
    private bool hasMoreChunks = true;

    public CheckpointMetadata Metadata { get; } = snapshot.Metadata with { Applied = earlier.Applied, Revision = earlier.Revision };

    /// <summary>An upper bound.</summary>
    public long RecordCount { get; } = snapshot.RecordCount + earlier.All.Count;

    public void Read(long chunkNumber, Action<ChunkReading> completed) => _ = ReadAsync(chunkNumber, completed);

    public void Dispose() => snapshot.Dispose();

    private async Task ReadAsync(long chunkNumber, Action<ChunkReading> completed)
    {
        // A chunk ends only when the next record is known, because a last chunk must not be empty.
        List<CheckpointRecord> records = leftOver is { } first ? [first] : [];
        long bytes = leftOver?.Size ?? 0;
        leftOver = null;
        while (leftOver is null && (hasMoreChunks || unread.Count + replacements.Count > 0))
        {
            if (unread.Count == 0 && hasMoreChunks)
            {
                var reading = await ReadNextAsync();
                if (reading.Chunk is null)
                {
                    completed(reading);
                    return;
                }
            }
            else if (TakeNext() is { } record)
            {
                bytes += record.Size;
                leftOver = bytes > ChunkBytes && records.Count > 0 ? record : null;
                if (leftOver is null)
                {
                    records.Add(record);
                }
            }
        }

        completed(new ChunkReading(new CheckpointChunk(chunkNumber, [.. records], IsLast: leftOver is null), null));
    }

    private async Task<ChunkReading> ReadNextAsync()
    {
        var done = new TaskCompletionSource<ChunkReading>(TaskCreationOptions.RunContinuationsAsynchronously);
        snapshot.Read(nextChunk++, done.SetResult);
        var reading = await done.Task;
        Array.ForEach(reading.Chunk?.Records ?? [], unread.Enqueue);
        hasMoreChunks = reading.Chunk is not { IsLast: true };
        return reading;
    }

    /// <summary>Returns null if the next key did not exist at the earlier revision.</summary>
    private CheckpointRecord? TakeNext()
    {
        if (!replacements.TryPeek(out var replacement))
        {
            return unread.Dequeue();
        }

        var order = unread.TryPeek(out var stored) ? stored.Key.Span.SequenceCompareTo(replacement.Key.Span) : 1;
        if (order <= 0)
        {
            unread.Dequeue();
        }

        if (order < 0)
        {
            return stored;
        }

        replacements.Dequeue();
        return replacement.Value.IsNone ? null : CheckpointRecords.From(replacement.Value);
    }
}
