using Akka.Actor;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Base;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Checkpoints;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Store.Snapshots;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Group.Snapshots;

/// <summary>
/// Sends the checkpoint as a snapshot to followers that lag too far behind to catch up from the log, and receives a snapshot if this node
/// is such a follower. The checkpoint store does the reading and writing; this actor keeps track of the transfers. A received snapshot goes
/// to the disk first. Only when it is durable there does the store drop its state, and this actor load the new one.
/// </summary>
internal sealed class SnapshotActor : ReceiveActor
{
    private readonly ICheckpointStore checkpoints;
    private readonly IActorRef store;
    private readonly int chunkBytes;
    private readonly ILogger logger;
    private readonly SortedDictionary<NodeId, ICheckpointSnapshot> outgoing = [];

    // The followers that wait for a snapshot. Their snapshots are opened as soon as the store has brought the checkpoint up to date.
    private readonly SortedSet<NodeId> waitingPeers = [];
    private readonly Queue<WriteSnapshotChunk> waitingChunks = new();
    private IActorRef consensus = ActorRefs.Nobody;
    private IncomingSnapshot? incoming;
    private IIncomingCheckpoint? incomingFile;
    private long receiveNumber;

    public SnapshotActor(ICheckpointStore checkpoints, IActorRef store, int chunkBytes, ILogger logger)
    {
        this.checkpoints = checkpoints;
        this.store = store;
        this.chunkBytes = chunkBytes;
        this.logger = logger;
        Receive<OpenSnapshot>(OnOpen);
        Receive<CheckpointBrought>(_ => OnCheckpointBrought());
        Receive<OpeningDone>(OnOpeningDone);
        Receive<ReadSnapshotChunk>(OnReadChunk);
        Receive<ReadingDone>(OnReadingDone);
        Receive<CloseSnapshot>(message => Close(message.Peer));
        Receive<BeginSnapshotReceive>(OnBeginReceive);
        Receive<GiveUpSnapshotReceive>(_ => DiscardIncoming());
        Receive<ReceiveOpened>(OnReceiveOpened);
        Receive<WriteSnapshotChunk>(OnWriteChunk);
        Receive<WritingDone>(OnWritingDone);
        Receive<InstallSnapshot>(_ => OnInstall());
        Receive<ReadyForReplacement>(_ => OnReadyForReplacement());
        Receive<InstallDone>(OnInstallDone);
        Receive<StateDropped>(_ => OnStateDropped());
        Receive<CheckpointLoaded>(OnLoaded);
        Receive<CheckpointRefused>(message => throw new CheckpointFailedException(message.Problem));
    }

    /// <summary>
    /// Whether the store must bring the checkpoint up to date before a follower gets it as a snapshot. This is true for replicas of a space
    /// (a key prefix with its own Raft group), for two reasons. The space may have no checkpoint yet. Also, a node that once had a replica
    /// of the space refuses a snapshot that is older than the data of that former replica.
    /// </summary>
    public bool NeedsLatest { get; init; }

    /// <inheritdoc cref="GroupSetup.CollectGarbage"/>
    public required Action CollectGarbage { get; init; }

    protected override void PostStop()
    {
        foreach (var snapshot in outgoing.Values)
        {
            snapshot.Dispose();
        }

        incomingFile?.Dispose();
    }

    private void OnOpen(OpenSnapshot message)
    {
        consensus = Sender;
        Close(message.Peer);
        if (NeedsLatest)
        {
            waitingPeers.Add(message.Peer);
            store.Tell(BringCheckpoint.Instance);
        }
        else
        {
            Open(message.Peer);
        }
    }

    private void OnCheckpointBrought()
    {
        foreach (var peer in waitingPeers)
        {
            Open(peer);
        }

        waitingPeers.Clear();
    }

    private void Open(NodeId peer)
    {
        var self = Self;
        checkpoints.OpenSnapshot(chunkBytes, opening => self.Tell(new OpeningDone(peer, opening), ActorRefs.NoSender));
    }

    private void OnOpeningDone(OpeningDone message)
    {
        if (message.Opening.Snapshot is not { } snapshot)
        {
            NodeLog.SnapshotNotOpened(logger, message.Peer.ToString(), message.Opening.Problem?.Message ?? "there is no checkpoint yet");
            consensus.Tell(new SnapshotFailed(message.Peer, message.Opening.Problem is { IsDamage: true }));
            return;
        }

        Close(message.Peer);
        outgoing[message.Peer] = snapshot;
        NodeLog.SnapshotSending(logger, message.Peer.ToString(), snapshot.Metadata.Applied.Index.Value, snapshot.RecordCount);
        consensus.Tell(
            new SnapshotOpened(message.Peer, new SnapshotDescription(snapshot.Metadata.Applied, snapshot.Metadata.Configuration)));
    }

    private void OnReadChunk(ReadSnapshotChunk message)
    {
        if (!outgoing.TryGetValue(message.Peer, out var snapshot))
        {
            return;
        }

        if (message.ChunkNumber == 0)
        {
            // Chunk 0 is the header, so a chunk's number in the transfer is one higher than its number in the file.
            var header = SnapshotChunkCodec.EncodeHeader(CheckpointRecords.ToStore(snapshot.Metadata, snapshot.RecordCount));
            consensus.Tell(new SnapshotChunkRead(message.Peer, 0, header, IsLast: snapshot.RecordCount == 0));
            return;
        }

        var self = Self;
        snapshot.Read(
            message.ChunkNumber - 1, reading => self.Tell(new ReadingDone(message.Peer, message.ChunkNumber, reading), ActorRefs.NoSender));
    }

    private void OnReadingDone(ReadingDone message)
    {
        if (!outgoing.ContainsKey(message.Peer))
        {
            return;
        }

        if (message.Reading.Chunk is not { } chunk)
        {
            NodeLog.SnapshotNotRead(logger, message.Peer.ToString(), message.Reading.Problem!.Message);
            Close(message.Peer);
            consensus.Tell(new SnapshotFailed(message.Peer, message.Reading.Problem is { IsDamage: true }));
            return;
        }

        // The chunk's size was already limited when the chunk was read from the checkpoint. So the writer needs no limit of its own, and
        // puts all of the chunk's records into one message.
        var writer = new SnapshotChunkWriter(int.MaxValue);
        foreach (ref readonly var record in chunk.Records.AsSpan())
        {
            writer.TryAdd(CheckpointRecords.View(record));
        }

        consensus.Tell(new SnapshotChunkRead(message.Peer, message.ChunkNumber, writer.Take(), chunk.IsLast));
    }

    private void Close(NodeId peer)
    {
        if (outgoing.Remove(peer, out var snapshot))
        {
            snapshot.Dispose();
        }
    }

    private void OnBeginReceive(BeginSnapshotReceive message)
    {
        consensus = Sender;
        DiscardIncoming();
        incoming = new IncomingSnapshot(message.Snapshot);
        var number = ++receiveNumber;
        var self = Self;
        NodeLog.SnapshotReceiving(logger, message.Snapshot.LastEntry.Index.Value);
        checkpoints.BeginReceive(opening => self.Tell(new ReceiveOpened(number, opening), ActorRefs.NoSender));
    }

    private void OnReceiveOpened(ReceiveOpened message)
    {
        if (message.Number != receiveNumber || incoming is null)
        {
            message.Opening.Incoming?.Dispose();
        }
        else if (message.Opening.Incoming is { } file)
        {
            incomingFile = file;
            while (waitingChunks.TryDequeue(out var chunk))
            {
                OnWriteChunk(chunk);
            }
        }
        else
        {
            FailReceive(message.Opening.Problem!);
        }
    }

    private void OnWriteChunk(WriteSnapshotChunk message)
    {
        if (incoming is null)
        {
            consensus.Tell(SnapshotReceiveFailed.Instance);
        }
        else if (incomingFile is null)
        {
            waitingChunks.Enqueue(message);
        }
        else if (incoming.AddChunk(message.ChunkNumber, message.Data) is not { } records)
        {
            FailReceive($"chunk {message.ChunkNumber} does not belong to this snapshot");
        }
        else
        {
            var number = receiveNumber;
            var self = Self;
            incomingFile.Add(records, problem => self.Tell(new WritingDone(number, problem), ActorRefs.NoSender));
        }
    }

    private void OnWritingDone(WritingDone message)
    {
        if (message.Number != receiveNumber || incoming is null)
        {
            return;
        }

        if (message.Problem is null)
        {
            consensus.Tell(SnapshotChunkWritten.Instance);
        }
        else
        {
            FailReceive(message.Problem);
        }
    }

    private void OnInstall()
    {
        if ((incoming is null ? "its chunks are gone" : incoming.Complete()) is { } problem)
        {
            FailReceive(problem);
        }
        else
        {
            store.Tell(PrepareReplacement.Instance);
        }
    }

    private void OnReadyForReplacement()
    {
        var self = Self;
        incomingFile!.Install(incoming!.Metadata!, problem => self.Tell(new InstallDone(problem), ActorRefs.NoSender));
    }

    private void OnInstallDone(InstallDone message)
    {
        if (message.Problem is { } problem)
        {
            if (!problem.IsTransient)
            {
                throw new CheckpointFailedException(problem.Message);
            }

            store.Tell(new ReplaceState(null, null));
            FailReceive(problem.Message);
            return;
        }

        store.Tell(DropState.Instance);
    }

    private void OnStateDropped()
    {
        var self = Self;
        checkpoints.Load(new CheckpointLoader(message => self.Tell(message, ActorRefs.NoSender), beforeLoad: CollectGarbage));
    }

    private void OnLoaded(CheckpointLoaded message)
    {
        NodeLog.SnapshotInstalled(logger, message.State.AppliedIndex, message.State.Count);
        if (incoming!.Description.ReplacesUncheckedHistory)
        {
            NodeLog.HistoryNotCompared(logger);
        }

        // The store reports to the consensus actor. So the node cannot become ready while it still shows its old spaces and size.
        store.Tell(new ReplaceState(message.State, incoming.Description.Configuration), consensus);
        DiscardIncoming();
    }

    // If the checkpoint can never be written again, every later attempt to receive a snapshot would fail, too. This node would lag behind
    // forever while seeming healthy, so stop the node. StorageProblemKind.Closed is no reason to stop: it only means that a later snapshot
    // has replaced the snapshot that was being received.
    private void FailReceive(StorageProblem problem)
    {
        if (!problem.IsTransient && problem.Kind != StorageProblemKind.Closed)
        {
            throw new CheckpointFailedException(problem.Message);
        }

        FailReceive(problem.Message);
    }

    private void FailReceive(string problem)
    {
        NodeLog.SnapshotNotReceived(logger, problem);
        DiscardIncoming();
        consensus.Tell(SnapshotReceiveFailed.Instance);
    }

    private void DiscardIncoming()
    {
        incomingFile?.Dispose();
        incomingFile = null;
        incoming = null;
        waitingChunks.Clear();
    }

    private sealed record OpeningDone(NodeId Peer, SnapshotOpening Opening);

    private sealed record ReadingDone(NodeId Peer, long ChunkNumber, ChunkReading Reading);

    private sealed record ReceiveOpened(long Number, ReceiveOpening Opening);

    private sealed record WritingDone(long Number, StorageProblem? Problem);

    private sealed record InstallDone(StorageProblem? Problem);
}
