using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>
/// A snapshot that is being sent to a follower, one chunk at a time. The next chunk is sent when the follower has stored the previous
/// chunk. If a chunk gets no answer, it is sent again. The transfer survives the loss of a connection. The follower's answer names the
/// chunk to continue with.
/// </summary>
internal sealed class SnapshotSender(NodeId peer, RaftOptions options)
{
    private SnapshotDescription? snapshot;
    private InstallSnapshotRequest? current;
    private long requested = -1;
    private long counted;
    private int ticksSinceSent;
    private int ticksSinceProgress;

    public NodeId Peer { get; } = peer;

    /// <summary>How many bytes of the snapshot have been sent so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>The last index that the snapshot contains; null until the snapshot has been opened.</summary>
    public LogIndex? LastIndex => snapshot?.LastEntry.Index;

    /// <summary>Whether there was no progress for so long that the transfer must be abandoned.</summary>
    public bool IsTimedOut => ticksSinceProgress >= options.SnapshotTimeoutTicks;

    /// <summary>Called when the snapshot has been opened. Returns the number of the first chunk to read.</summary>
    public long OnOpened(SnapshotDescription opened)
    {
        snapshot = opened;
        ticksSinceProgress = 0;
        return requested = 0;
    }

    /// <summary>
    /// Called when a chunk has been read. Returns the message that carries the chunk to the follower; null if the chunk is no longer
    /// needed.
    /// </summary>
    public InstallSnapshotRequest? OnChunkRead(Term term, long chunkNumber, ReadOnlyMemory<byte> data, bool isLast)
    {
        if (snapshot is null || chunkNumber != requested)
        {
            return null;
        }

        if (chunkNumber == counted)
        {
            counted++;
            Bytes += data.Length;
        }

        requested = -1;
        ticksSinceSent = 0;
        return current = new InstallSnapshotRequest(term, snapshot.LastEntry, snapshot.Configuration, chunkNumber, data, isLast);
    }

    /// <summary>
    /// Returns whether the answer belongs to this transfer. If so, <paramref name="read"/> is the next chunk to read, or null if no chunk
    /// needs to be read.
    /// </summary>
    public bool OnResponse(InstallSnapshotResponse response, out long? read)
    {
        read = null;
        if (snapshot is null || response.Snapshot != snapshot.LastEntry)
        {
            return false;
        }

        if (response.Installed || requested >= 0 || current is null || response.NextChunk == current.ChunkNumber)
        {
            // There is nothing to read. Either the follower has installed the snapshot, or the next chunk is already being read, or the
            // follower has not yet received the chunk that was sent last.
            return true;
        }

        if (response.NextChunk == current.ChunkNumber + 1)
        {
            ticksSinceProgress = 0;
            if (current.IsLast)
            {
                // The follower has all chunks and is installing the snapshot. That may take arbitrarily long.
                return true;
            }
        }

        if (response.NextChunk <= current.ChunkNumber + 1)
        {
            read = requested = response.NextChunk;
        }
        else if (current.ChunkNumber > 0)
        {
            // The answer belongs to an earlier transfer of the same snapshot. Sending the first chunk makes the follower begin again.
            read = requested = 0;
        }

        return true;
    }

    /// <summary>Returns the last message again if its answer is overdue; otherwise null.</summary>
    public InstallSnapshotRequest? Tick(Term term)
    {
        ticksSinceProgress++;
        if (current is null || requested >= 0 || ++ticksSinceSent < options.SnapshotRetryTicks)
        {
            return null;
        }

        ticksSinceSent = 0;
        return current = current with { Term = term };
    }
}
