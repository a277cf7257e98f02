using Keva.Raft.History;
using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>
/// Tracks the snapshot that this follower is receiving. The follower stores the chunks in order, and answers each chunk once it is
/// stored. But it answers the last chunk only once the whole snapshot is installed.
/// </summary>
internal sealed class SnapshotReceiver(ISnapshotPort port, Func<long> windowBytes)
{
    // Besides its data, a waiting chunk takes about this much memory.
    private const int MinChunkBytes = 256;

    // The chunks that wait until their predecessors are stored, by their numbers.
    private readonly Dictionary<long, InstallSnapshotRequest> waiting = [];
    private long waitingBytes;
    private long largestOffer;
    private SnapshotDescription? snapshot;
    private NodeId sender;
    private Term term;
    private long nextChunk;
    private bool writing;
    private bool lastWritten;

    /// <summary>Whether a complete snapshot is being installed.</summary>
    public bool IsInstalling { get; private set; }

    /// <summary>Whether a snapshot is being received and its next chunk has not arrived yet.</summary>
    public bool IsBetweenChunks => snapshot is not null && !writing && !IsInstalling;

    /// <summary>The last entry of the snapshot that is being received; null if there is none.</summary>
    public EntryId? LastEntry => snapshot?.LastEntry;

    /// <summary>Returns the answer to send at once; null if the answer comes later or none is needed.</summary>
    public InstallSnapshotResponse? OnChunk(IncomingSnapshotChunk chunk)
    {
        var (from, request) = chunk;

        // In one term, a leader always divides the same snapshot into the same chunks. Another leader may divide it differently, and the
        // chunks of two leaders must not be mixed.
        var isSame = snapshot?.LastEntry == request.Snapshot && sender == from && term == request.Term;
        if (IsInstalling)
        {
            // This answer tells the sender that all chunks have arrived. The sender then keeps waiting, no matter how long the installation
            // takes.
            return isSame ? Answer(nextChunk) : null;
        }

        if (isSame && request.ChunkNumber > nextChunk && waitingBytes + SizeOf(request) <= largestOffer)
        {
            waitingBytes += waiting.TryAdd(request.ChunkNumber, request) ? SizeOf(request) : 0;
            return writing ? null : Answer(nextChunk);
        }

        if (writing)
        {
            return isSame ? null : RequestRestart();
        }

        if (request.ChunkNumber == 0)
        {
            // The sender has started over and no longer knows which chunks are stored here. So discard them and start over, too.
            Begin(chunk);
        }
        else if (!isSame)
        {
            return RequestRestart();
        }
        else if (request.ChunkNumber != nextChunk)
        {
            return Answer(nextChunk);
        }

        Write(request);
        return null;

        InstallSnapshotResponse Answer(long next) => new(request.Term, request.Snapshot, next, Installed: false);

        InstallSnapshotResponse RequestRestart() => Answer(0);
    }

    /// <summary>
    /// Called when a chunk has been stored. Returns the answer for the snapshot's sender. After the last chunk, returns null and begins the
    /// installation.
    /// </summary>
    public (NodeId To, InstallSnapshotResponse Response)? OnChunkWritten(Term currentTerm)
    {
        if (snapshot is null)
        {
            return null;
        }

        writing = false;
        nextChunk++;
        if (!lastWritten)
        {
            if (waiting.Remove(nextChunk, out var next))
            {
                waitingBytes -= SizeOf(next);
                Write(next);
            }

            var stored = new InstallSnapshotResponse(currentTerm, snapshot.LastEntry, nextChunk, Installed: false)
            {
                WindowBytes = windowBytes(),
            };
            largestOffer = Math.Max(largestOffer, stored.WindowBytes);
            return (sender, stored);
        }

        IsInstalling = true;
        port.Install(snapshot);
        return null;
    }

    /// <summary>
    /// Abandons the snapshot, because the log now contains every entry that the snapshot covers. Do not call this while a chunk is being
    /// written. Returns the sender of the snapshot.
    /// </summary>
    public NodeId Abort()
    {
        Invariant.Check(!IsInstalling, "an installation that has begun is not abandoned");
        Reset();
        port.GiveUpReceive();
        return sender;
    }

    /// <summary>
    /// Called when the snapshot has been installed. Returns the snapshot's description, and the sender that expects an answer.
    /// </summary>
    public (NodeId To, SnapshotDescription Snapshot) OnInstalled()
    {
        Invariant.Check(IsInstalling && snapshot is not null, "an installation ends only after it has begun");
        var installed = (sender, snapshot);
        Reset();
        return installed;
    }

    private static int SizeOf(InstallSnapshotRequest chunk) => Math.Max(chunk.Data.Length, MinChunkBytes);

    private void Write(InstallSnapshotRequest chunk)
    {
        writing = true;
        lastWritten = chunk.IsLast;
        port.WriteChunk(nextChunk, chunk.Data);
    }

    private void Begin(IncomingSnapshotChunk first)
    {
        Reset();
        var request = first.Request;
        snapshot = new SnapshotDescription(request.Snapshot, request.Configuration)
        {
            Terms = first.Terms?.Through(request.Snapshot) ?? TermHistory.Empty,
            ReplacesUncheckedHistory = !first.IsChecked,
        };
        sender = first.From;
        term = request.Term;
        port.BeginReceive(snapshot);
    }

    /// <summary>Forgets the snapshot. The answer to the sender's next chunk will ask the sender to begin again.</summary>
    public void Reset()
    {
        snapshot = null;
        waiting.Clear();
        waitingBytes = largestOffer = 0;
        nextChunk = 0;
        writing = false;
        IsInstalling = false;
    }
}
