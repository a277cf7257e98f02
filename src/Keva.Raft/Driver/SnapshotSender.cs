using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>
/// A snapshot that is being sent to a follower. The follower's answers name the chunk that it needs next, and offer a window. If the
/// answers stop, the transfer continues at that chunk, so it survives the loss of a connection.
/// </summary>
internal sealed class SnapshotSender(NodeId peer, RaftOptions options)
{
    // The tick at which each unanswered chunk was sent. The chunks end before nextToSend.
    private readonly Queue<long> unanswered = new();
    private SnapshotDescription? snapshot;
    private long? reading;
    private long nextToSend;
    private long lastWanted;
    private long everSent;
    private long lastChunk = long.MaxValue;
    private long largestChunkBytes;
    private long offeredBytes;
    private int maxUnanswered = 1;
    private long ticks;
    private long shortestRoundTrip = int.MaxValue;
    private int ticksWaited;
    private int ticksSinceProgress;

    public NodeId Peer { get; } = peer;

    /// <summary>How many bytes of the snapshot have been sent so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>The last index that the snapshot contains; null until the snapshot has been opened.</summary>
    public LogIndex? LastIndex => snapshot?.LastEntry.Index;

    /// <summary>Whether there was no progress for so long that the transfer must be abandoned.</summary>
    public bool IsTimedOut => ticksSinceProgress >= options.SnapshotTimeoutTicks;

    private long FirstUnanswered => nextToSend - unanswered.Count;

    public void OnOpened(SnapshotDescription opened)
    {
        snapshot = opened;
        ticksSinceProgress = 0;
        reading = null;
        lastChunk = long.MaxValue;
        lastWanted = everSent = Bytes = 0;
        Rewind();
    }

    /// <summary>Returns the chunk to read now; null for none. Reads never overlap, because only a chunk tells whether it is last.</summary>
    /// <param name="windowBytes">This server's own limit on the unanswered chunks. One chunk may always be under way.</param>
    public long? TakeRead(long windowBytes)
    {
        var hasRoom = unanswered.Count == 0
            || (unanswered.Count < maxUnanswered && (unanswered.Count + 1) * largestChunkBytes <= Math.Min(windowBytes, offeredBytes));
        if (snapshot is null || reading is not null || nextToSend > lastChunk || !hasRoom)
        {
            return null;
        }

        return reading = nextToSend;
    }

    /// <summary>Returns the message that carries the chunk to the follower; null if the chunk is no longer needed.</summary>
    public InstallSnapshotRequest? OnChunkRead(Term term, long chunkNumber, ReadOnlyMemory<byte> data, bool isLast)
    {
        if (snapshot is null || chunkNumber != reading)
        {
            return null;
        }

        reading = null;
        if (chunkNumber != nextToSend)
        {
            return null;
        }

        if (chunkNumber == everSent)
        {
            everSent++;
            Bytes += data.Length;
        }

        lastChunk = isLast ? chunkNumber : lastChunk;
        largestChunkBytes = Math.Max(largestChunkBytes, data.Length);
        ticksWaited = unanswered.Count == 0 ? 0 : ticksWaited;
        unanswered.Enqueue(ticks);
        nextToSend++;
        return new InstallSnapshotRequest(term, snapshot.LastEntry, snapshot.Configuration, chunkNumber, data, isLast);
    }

    /// <summary>Returns whether the answer belongs to this transfer.</summary>
    public bool OnResponse(InstallSnapshotResponse response)
    {
        if (response.Snapshot != snapshot?.LastEntry)
        {
            return false;
        }

        // An answer beyond the sent chunks belongs to an earlier transfer. The first chunk makes the follower begin again.
        lastWanted = response.NextChunk <= everSent ? response.NextChunk : 0;
        offeredBytes = response.WindowBytes;
        if (lastWanted > FirstUnanswered)
        {
            Advance();
        }
        else if (lastWanted == 0 && FirstUnanswered > 0)
        {
            Rewind();
        }

        // Any other answer may be late or duplicated, so only a timeout resends chunks.
        return true;
    }

    public void Tick()
    {
        ticks++;
        ticksSinceProgress++;
        if (++ticksWaited >= options.SnapshotRetryTicks)
        {
            Rewind();
        }
    }

    private void Advance()
    {
        ticksSinceProgress = ticksWaited = 0;
        while (FirstUnanswered < lastWanted && unanswered.TryDequeue(out var sentAt))
        {
            // If chunks only wait in a queue, a larger window gains nothing, and delays the entries of other groups on the connection.
            var roundTrip = ticks - sentAt;
            shortestRoundTrip = Math.Min(shortestRoundTrip, roundTrip);
            maxUnanswered = roundTrip <= (2 * shortestRoundTrip) + options.HeartbeatTicks
                ? maxUnanswered + 1
                : Math.Max(1, Math.Min(maxUnanswered - 1, unanswered.Count));
        }

        nextToSend = Math.Max(nextToSend, lastWanted);
    }

    // An installation may take arbitrarily long. Meanwhile the follower answers each repetition of the last chunk, and that is progress.
    private void Rewind()
    {
        nextToSend = Math.Min(lastWanted, lastChunk);
        unanswered.Clear();
        maxUnanswered = 1;
        ticksWaited = 0;
    }
}
