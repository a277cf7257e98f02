using Akka.Actor;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Checkpoints;

namespace Keva.Node.Backups.Transfer;

/// <summary>
/// A snapshot of a space. A member of the space keeps the snapshot open for this node (<see cref="SpaceSnapshotsActor"/>). All chunks come
/// from that member, because the snapshots of other members were taken at other moments. If the member dies, reading fails.
/// </summary>
internal sealed class RemoteSnapshot : ICheckpointSnapshot
{
    // The time between two keep-alive messages. A member closes a snapshot only after a minute without any message from this node, so a few
    // lost messages do no harm.
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(10);

    private static readonly KevaFailure NoAnswer = new(KevaError.NotReady, "this node did not answer in time");

    private readonly IActorRef members;
    private readonly string space;
    private readonly TimeSpan timeout;
    private readonly TimeProvider clock;
    private readonly NodeId member;
    private readonly long number;
    private readonly ITimer keepAlive;

    private RemoteSnapshot(
        IActorRef members, string space, TimeSpan timeout, TimeProvider clock, SpaceSnapshotState opened, StoreMetadata content)
    {
        this.members = members;
        this.space = space;
        this.timeout = timeout;
        this.clock = clock;
        member = opened.Member;
        number = opened.Number;
        Metadata = CheckpointRecords.Describe(content, ClusterConfiguration.Empty);
        RecordCount = content.RecordCount;
        keepAlive = clock.CreateTimer(_ => SendKeepAlive(), state: null, KeepAliveInterval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Describes the snapshot. Its Raft configuration is empty, because a backup does not need one.</summary>
    public CheckpointMetadata Metadata { get; }

    public long RecordCount { get; }

    /// <param name="members">The actor that asks the members of the space (<see cref="Routing.Forwarding.ForwarderActor"/>).</param>
    /// <param name="space">The name of the space.</param>
    /// <param name="request">Says at which revision the snapshot shows the keys.</param>
    /// <param name="timeout">The longest time to wait for the actor's answer.</param>
    /// <param name="clock">Measures the timeout, and schedules the keep-alive messages to the member.</param>
    /// <param name="cancellation">Cancels the wait while the member brings its checkpoint up to date.</param>
    public static async Task<BackupOpening> OpenAsync(
        IActorRef members, string space, OpenSpaceSnapshot request, TimeSpan timeout, TimeProvider clock, CancellationToken cancellation)
    {
        var state = await AskAsync(members, request, timeout, clock);
        while (state is { Error: null, Content: null } && !cancellation.IsCancellationRequested)
        {
            state = await AskAsync(members, new AskMember(state.Member, new KeepSpaceSnapshot(state.Number)), timeout, clock);
        }

        if (state.Content is { } content)
        {
            return new BackupOpening(new RemoteSnapshot(members, space, timeout, clock, state, content), null)
            {
                UpperBound = state.UpperBound,
            };
        }

        if (state.Error is null)
        {
            _ = AskAsync(members, new AskMember(state.Member, new CloseSpaceSnapshot(state.Number)), timeout, clock);
            throw new OperationCanceledException(cancellation);
        }

        return new BackupOpening(null, state.Error);
    }

    public void Read(long chunkNumber, Action<ChunkReading> completed) => _ = ReadAsync(chunkNumber, completed);

    public void Dispose()
    {
        keepAlive.Dispose();
        Send(new CloseSpaceSnapshot(number));
    }

    private static Task<SpaceSnapshotState> AskAsync(IActorRef members, object request, TimeSpan timeout, TimeProvider clock) =>
        members.AskLightly(request, timeout, clock, inTurn: false, static _ => SpaceSnapshotState.Failed(NoAnswer));

    private void SendKeepAlive()
    {
        Send(new KeepSpaceSnapshot(number));
        keepAlive.Change(KeepAliveInterval, Timeout.InfiniteTimeSpan);
    }

    private async Task ReadAsync(long chunkNumber, Action<ChunkReading> completed)
    {
        var request = new AskMember(member, new ReadSpaceSnapshot(number, chunkNumber));
        var read = await members.AskLightly(request, timeout, clock, inTurn: false, static _ => new SpaceSnapshotChunk(NoAnswer, null));
        var problem = read.Error is { } error
            ? new StorageProblem(StorageProblemKind.Closed, $"the rest of the space '{space}' cannot be read: {error.Message}")
            : null;
        completed(new ChunkReading(read.Chunk, problem));
    }

    // The answer does not matter: if the member has lost the snapshot, the next read fails.
    private void Send(object request) => _ = AskAsync(members, new AskMember(member, request), timeout, clock);
}
