using Keva.Journal.Checkpoints;

namespace Keva.Node.Backups;

/// <summary>
/// Merges the snapshots of Raft group 0 and of the spaces (key prefixes with a Raft group of their own) into one snapshot, in the order of
/// the keys. Each snapshot was taken at a different moment. The merged chunks can only be read sequentially.
/// </summary>
/// <param name="cluster">The snapshot of group 0.</param>
/// <param name="spaces">The prefix and the snapshot of each space, in the order of the prefixes.</param>
internal sealed class SnapshotWithSpaces(
    ICheckpointSnapshot cluster, IReadOnlyList<(ReadOnlyMemory<byte> Prefix, ICheckpointSnapshot Snapshot)> spaces) : ICheckpointSnapshot
{
    // The records of group 0 that were read but not returned yet.
    private CheckpointRecord[] rest = [];
    private long clusterChunk;
    private bool isClusterRead;
    private int nextSpace;
    private long spaceChunk;
    private bool isInSpace;

    /// <summary>The metadata of group 0, but with the highest revision of any group.</summary>
    public CheckpointMetadata Metadata { get; } =
        cluster.Metadata with
        {
            Revision = spaces.Select(space => space.Snapshot.Metadata.Revision).Append(cluster.Metadata.Revision).Max(),
        };

    public long RecordCount { get; } = cluster.RecordCount + spaces.Sum(space => space.Snapshot.RecordCount);

    private bool IsAtEnd => !isInSpace && isClusterRead && rest.Length == 0 && nextSpace == spaces.Count;

    public void Read(long chunkNumber, Action<ChunkReading> completed)
    {
        if (isInSpace)
        {
            spaces[nextSpace].Snapshot.Read(spaceChunk++, reading => Complete(chunkNumber, reading, OnSpaceRead, completed));
        }
        else if (rest.Length == 0 && !isClusterRead)
        {
            cluster.Read(clusterChunk++, reading => Complete(chunkNumber, reading, OnClusterRead, completed));
        }
        else
        {
            Give(chunkNumber, TakeUpToSpace(), completed);
        }
    }

    public void Dispose()
    {
        cluster.Dispose();
        foreach (var (_, snapshot) in spaces)
        {
            snapshot.Dispose();
        }
    }

    private void Complete(long number, ChunkReading reading, Func<CheckpointChunk, CheckpointRecord[]> take, Action<ChunkReading> completed)
    {
        if (reading.Chunk is { } chunk)
        {
            Give(number, take(chunk), completed);
        }
        else
        {
            completed(reading);
        }
    }

    private void Give(long number, CheckpointRecord[] records, Action<ChunkReading> completed)
    {
        if (records.Length == 0 && !IsAtEnd)
        {
            Read(number, completed);
        }
        else
        {
            completed(new ChunkReading(new CheckpointChunk(number, records, IsAtEnd), null));
        }
    }

    private CheckpointRecord[] OnSpaceRead(CheckpointChunk chunk)
    {
        if (chunk.IsLast)
        {
            (isInSpace, spaceChunk) = (false, 0);
            nextSpace++;
        }

        return chunk.Records;
    }

    private CheckpointRecord[] OnClusterRead(CheckpointChunk chunk)
    {
        (rest, isClusterRead) = (chunk.Records, chunk.IsLast);
        return TakeUpToSpace();
    }

    private CheckpointRecord[] TakeUpToSpace()
    {
        var count = rest.Length;
        if (nextSpace < spaces.Count)
        {
            var space = spaces[nextSpace].Prefix;
            count = Array.FindIndex(rest, record => record.Key.Span.SequenceCompareTo(space.Span) >= 0) is >= 0 and var behind
                ? behind
                : count;
            isInSpace = count < rest.Length || isClusterRead;
        }

        var taken = rest[..count];
        rest = rest[count..];
        return taken;
    }
}
