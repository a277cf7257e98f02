using Akka.Actor;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group.Checkpoints;

namespace Keva.Node.Backups.Files;

/// <summary>This node's replica of a Raft group. A backup reads the replica's checkpoint.</summary>
/// <param name="Group">Answers linearizable reads of the group.</param>
/// <param name="Store">The actor with the group's state.</param>
/// <param name="Checkpoints">The group's checkpoint.</param>
internal sealed record ReplicaSnapshots(IKeyStore Group, IActorRef Store, ICheckpointStore Checkpoints, TimeProvider Clock)
{
    /// <summary>
    /// The size of the chunks that are read and sent. Chunks are small so that handling one hardly delays the node's other work.
    /// </summary>
    private const int ChunkBytes = 128 << 10;

    // This timeout is long enough for writing the checkpoint of a large store to a slow disk.
    private static readonly TimeSpan CheckpointTimeout = TimeSpan.FromMinutes(5);

    // A backup advances all groups to its revision within seconds, unless its node has died or this replica is cut off.
    private static readonly TimeSpan ReachTimeout = TimeSpan.FromSeconds(20);

    /// <inheritdoc cref="OpenSnapshotAt"/>
    public Task<BackupOpening> OpenAsync(long revision, CancellationToken cancellation) =>
        revision == 0 ? OpenLatestAsync(cancellation) : OpenAtAsync(revision, cancellation);

    private async Task<BackupOpening> OpenAtAsync(long revision, CancellationToken cancellation)
    {
        var cut = new CheckpointCut(revision, ChunkBytes);
        await using var cancelled = cancellation.Register(() => cut.Fail("the backup was cancelled"));
        await using var unreached = Clock.CreateTimer(_ => FailUnlessReached(), state: null, ReachTimeout, Timeout.InfiniteTimeSpan);
        await using var late =
            Clock.CreateTimer(_ => cut.Fail("the disk is too slow"), state: null, CheckpointTimeout, Timeout.InfiniteTimeSpan);
        Store.Tell(cut, ActorRefs.NoSender);
        var opening = OpeningOf(await cut.Opened);
        return opening.Snapshot is { } snapshot
            ? new BackupOpening(new RewoundSnapshot(snapshot, cut.Earlier!), null) { UpperBound = cut.Earlier!.UpperBound }
            : opening;

        void FailUnlessReached()
        {
            if (cut.Earlier is null)
            {
                cut.Fail("the replica did not reach the backup's revision in time");
            }
        }
    }

    private async Task<BackupOpening> OpenLatestAsync(CancellationToken cancellation)
    {
        // This is a linearizable read, and the value that it returns does not matter. Once the read is answered, this node has applied all
        // writes that were acknowledged before the read began.
        if ((await Group.GetAsync(BackupSource.AnyKey)).Error is { } failure)
        {
            return new BackupOpening(null, failure);
        }

        var bringing = Store.AskWithinAsync<CheckpointBrought>(BringCheckpoint.Instance, CheckpointTimeout, Clock);
        if (await bringing.WaitAsync(cancellation) is not { } brought)
        {
            return new BackupOpening(null, new KevaFailure(
                KevaError.NotReady,
                $"{Group.View.SelfName} did not write its checkpoint within {CheckpointTimeout.TotalMinutes} minutes; ask another node."));
        }

        if (brought.Problem is { } problem)
        {
            return new BackupOpening(null, FailureOf(problem));
        }

        var opening = new TaskCompletionSource<SnapshotOpening>(TaskCreationOptions.RunContinuationsAsynchronously);
        Checkpoints.OpenSnapshot(ChunkBytes, opening.SetResult);
        return OpeningOf(await opening.Task);
    }

    private BackupOpening OpeningOf(SnapshotOpening opened) => opened switch
    {
        { Snapshot: { } snapshot } => new BackupOpening(snapshot, null),
        { Problem: { } problem } => new BackupOpening(null, FailureOf(problem)),
        _ => new BackupOpening(null, BackupSource.NoData),
    };

    private KevaFailure FailureOf(StorageProblem problem) => problem.Kind == StorageProblemKind.DiskFull
        ? new KevaFailure(
            KevaError.DiskFull,
            $"The disk of {Group.View.SelfName} is full, so its checkpoint cannot be brought up to date; ask another node.")
        : new KevaFailure(KevaError.NotReady, $"The checkpoint of {Group.View.SelfName} cannot be read: {problem.Message}.");
}
