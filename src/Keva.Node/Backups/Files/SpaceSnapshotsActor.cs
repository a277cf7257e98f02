using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Gateway;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;

namespace Keva.Node.Backups.Files;

/// <summary>
/// Keeps snapshots of a space open, so that nodes without a replica can make backups. A snapshot closes when the node that asked for it no
/// longer needs it, or has been silent for a while.
/// </summary>
internal sealed class SpaceSnapshotsActor : ReceiveActor, IWithTimers
{
    /// <summary>
    /// The maximum number of open snapshots. Each one occupies a thread, and keeps the checkpoint's write-ahead log from shrinking.
    /// </summary>
    public const int MaxOpen = 4;

    /// <summary>
    /// A snapshot closes if the reading node is silent for this long. This is several times the interval between keep-alive messages.
    /// </summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(1);

    // The asking node waits only a few seconds for an answer, and bringing the checkpoint up to date may take longer. So this actor checks
    // its snapshots at this interval, and tells waiting nodes that their snapshot is still being prepared.
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private static readonly KevaFailure TooMany = new(KevaError.NotReady, $"the member has {MaxOpen} snapshots open for other backups");

    private static readonly KevaFailure NotOpen = new(
        KevaError.NotFound, "the member no longer has the snapshot; it was restarted, or lost the replica");

    private readonly NodeId self;
    private readonly OpenSnapshotAt open;
    private readonly Func<TimeSpan> now;
    private readonly CancellationTokenSource stopping = new();
    private readonly SortedDictionary<long, Snapshot> snapshots = [];
    private long lastNumber;

    /// <param name="self">This node.</param>
    /// <param name="open">Opens a snapshot of the replica.</param>
    /// <param name="now">Monotonic time since some fixed moment.</param>
    /// <param name="firstNumber">
    /// A random number. Snapshot numbers must not repeat after a restart, or a reader could mix the chunks of two snapshots.
    /// </param>
    public SpaceSnapshotsActor(NodeId self, OpenSnapshotAt open, Func<TimeSpan> now, long firstNumber)
    {
        this.self = self;
        this.open = open;
        this.now = now;
        lastNumber = firstNumber;
        Receive<OpenSpaceSnapshot>(OnOpen);
        Receive<Opened>(OnOpened);
        Receive<KeepSpaceSnapshot>(OnKeepAlive);
        Receive<ReadSpaceSnapshot>(OnRead);
        Receive<ChunkRead>(OnChunkRead);
        Receive<CloseSpaceSnapshot>(OnClose);
        Receive<Tick>(_ => OnTick());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop()
    {
        stopping.Cancel();
        stopping.Dispose();
        foreach (var snapshot in snapshots.Values)
        {
            snapshot.Dispose();
        }
    }

    private void OnOpen(OpenSpaceSnapshot message)
    {
        if (snapshots.Count == MaxOpen)
        {
            Sender.Tell(SpaceSnapshotState.Failed(TooMany));
            return;
        }

        if (snapshots.Count == 0)
        {
            Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickInterval, TickInterval);
        }

        snapshots.Add(++lastNumber, new Snapshot { LastActivity = now(), Requester = Sender, WantsUpperBound = message.WantsUpperBound });
        _ = OpenAsync(Self, lastNumber, message.Revision, stopping.Token);
    }

    private async Task OpenAsync(IActorRef actor, long number, long revision, CancellationToken cancellation)
    {
        BackupOpening opening;
        try
        {
            opening = await open(revision, cancellation);
        }
        catch (Exception exception)
        {
            // Whatever went wrong, the other node must get an error.
            opening = new BackupOpening(null, new KevaFailure(KevaError.NotReady, exception.Message));
        }

        actor.Tell(new Opened(number, opening), ActorRefs.NoSender);
    }

    private void OnOpened(Opened message)
    {
        if (snapshots.TryGetValue(message.Number, out var snapshot))
        {
            snapshot.Opening = message.Opening;
            AnswerAsker(message.Number, snapshot);
        }
        else
        {
            message.Opening.Snapshot?.Dispose();
        }
    }

    private void OnKeepAlive(KeepSpaceSnapshot message)
    {
        if (!snapshots.TryGetValue(message.Number, out var snapshot))
        {
            Sender.Tell(SpaceSnapshotState.Failed(NotOpen));
            return;
        }

        (snapshot.LastActivity, snapshot.Requester) = (now(), Sender);
        if (snapshot.Opening is not null)
        {
            AnswerAsker(message.Number, snapshot);
        }
    }

    private void AnswerAsker(long number, Snapshot snapshot)
    {
        if (snapshot.Requester is not { } requester)
        {
            return;
        }

        snapshot.Requester = null;
        if (snapshot.Opening?.Failure is { } failure)
        {
            // Answer NotReady, so that the asking node tries another member, which may be able to open a snapshot.
            requester.Tell(SpaceSnapshotState.Failed(failure with { Error = KevaError.NotReady }));
            Close(number, snapshot);
        }
        else
        {
            var state = new SpaceSnapshotState(
                null, self, number, snapshot.Opened is { } opened ? CheckpointRecords.ToStore(opened.Metadata, opened.RecordCount) : null);
            requester.Tell(state with { UpperBound = snapshot.WantsUpperBound ? snapshot.Opening?.UpperBound : null });
        }
    }

    private void OnRead(ReadSpaceSnapshot message)
    {
        // Never try to read a chunk beyond the last one from the checkpoint file.
        if (!snapshots.TryGetValue(message.Number, out var snapshot) || snapshot.Opened is not { } opened
            || message.Chunk >= snapshot.KnownChunks)
        {
            Sender.Tell(new SpaceSnapshotChunk(NotOpen, null));
            return;
        }

        snapshot.LastActivity = now();
        var actor = Self;
        var requester = Sender;
        opened.Read(message.Chunk, reading => actor.Tell(new ChunkRead(message.Number, requester, reading), ActorRefs.NoSender));
    }

    private void OnChunkRead(ChunkRead message)
    {
        if (message.Reading.Chunk is not { } chunk)
        {
            message.Requester.Tell(new SpaceSnapshotChunk(new KevaFailure(KevaError.NotReady, message.Reading.Problem!.Message), null));
            return;
        }

        if (!chunk.IsLast && snapshots.TryGetValue(message.Number, out var snapshot))
        {
            snapshot.KnownChunks = Math.Max(snapshot.KnownChunks, chunk.Number + 2);
        }

        message.Requester.Tell(new SpaceSnapshotChunk(null, chunk));
    }

    private void OnClose(CloseSpaceSnapshot message)
    {
        if (snapshots.TryGetValue(message.Number, out var snapshot))
        {
            Close(message.Number, snapshot);
        }

        Sender.Tell(new SpaceSnapshotState(null, self, message.Number, null));
    }

    private void OnTick()
    {
        foreach (var (number, snapshot) in snapshots.ToArray())
        {
            if (now() - snapshot.LastActivity > MaxSilence)
            {
                Close(number, snapshot);
            }
            else
            {
                AnswerAsker(number, snapshot);
            }
        }
    }

    private void Close(long number, Snapshot snapshot)
    {
        snapshot.Dispose();
        snapshots.Remove(number);
        if (snapshots.Count == 0)
        {
            Timers.Cancel(Tick.Instance);
        }
    }

    private sealed class Snapshot : IDisposable
    {
        /// <summary>Null until the checkpoint is up to date.</summary>
        public BackupOpening? Opening { get; set; }

        public ICheckpointSnapshot? Opened => Opening?.Snapshot;

        /// <summary>The actor that waits for the snapshot to open; null if no actor waits.</summary>
        public IActorRef? Requester { get; set; }

        public bool WantsUpperBound { get; init; }

        public TimeSpan LastActivity { get; set; }

        /// <summary>A lower bound for the number of chunks in the snapshot.</summary>
        public long KnownChunks { get; set; } = 1;

        public void Dispose() => Opened?.Dispose();
    }

    private sealed record Opened(long Number, BackupOpening Opening);

    private sealed record ChunkRead(long Number, IActorRef Requester, ChunkReading Reading);

    private sealed record Tick
    {
        public static readonly Tick Instance = new();
    }
}
