using Akka.Actor;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Base.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group.State;
using Keva.Node.State;

namespace Keva.Node.Placement.Backups;

/// <summary>This node's replica of a Raft group. A backup reads the replica's checkpoint.</summary>
/// <param name="Group">Answers linearizable reads of the group.</param>
/// <param name="Store">The actor with the group's state.</param>
/// <param name="Checkpoints">The group's checkpoint.</param>
internal sealed record GroupReplica(IKeyValueService Group, IActorRef Store, ICheckpointStore Checkpoints)
{
    /// <summary>
    /// The size of the chunks that are read and sent. Chunks are small so that handling one hardly delays the node's other work.
    /// </summary>
    private const int ChunkBytes = 128 << 10;

    // This timeout is long enough for writing the checkpoint of a large store to a slow disk.
    private static readonly TimeSpan MaxPass = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Brings the checkpoint up to date with all writes that the group acknowledged before the call, and opens a snapshot of the
    /// checkpoint. Writes continue meanwhile, and do not change the snapshot.
    /// </summary>
    /// <param name="revision">A revision that the group has reached, at which the snapshot shows the keys; 0 for any.</param>
    public async Task<BackupOpening> OpenAsync(long revision, CancellationToken cancellation)
    {
        if (revision == 0)
        {
            return await OpenLatestAsync(cancellation);
        }

        var earlier = new EarlierRecords(revision);
        Store.Tell(new CollectEarlierRecords(earlier), ActorRefs.NoSender);
        BackupOpening opening;
        Task<EarlierRecords?> release;
        try
        {
            opening = await OpenLatestAsync(cancellation);
        }
        finally
        {
            release = Store.AskLightly<EarlierRecords?>(new ReleaseEarlierRecords(earlier), MaxPass, inTurn: false, static _ => null);
        }

        if (opening.Snapshot is not { } snapshot)
        {
            return opening;
        }

        if (await release is { IsComplete: true } && snapshot.Metadata.Revision >= revision)
        {
            return new BackupOpening(new RewoundSnapshot(snapshot, earlier), null);
        }

        snapshot.Dispose();
        return new BackupOpening(null, new KevaFailure(
            KevaError.NotReady, $"More keys changed while the backup began than {Group.View.SelfName} can keep; try again."));
    }

    private async Task<BackupOpening> OpenLatestAsync(CancellationToken cancellation)
    {
        // This is a linearizable read, and the value that it returns does not matter. Once the read is answered, this node has applied all
        // writes that were acknowledged before the read began.
        if ((await Group.GetAsync(BackupSource.AnyKey)).Error is { } failure)
        {
            return new BackupOpening(null, failure);
        }

        try
        {
            if ((await Store.Ask<CheckpointBrought>(BringCheckpoint.Instance, MaxPass, cancellation)).Problem is { } problem)
            {
                return new BackupOpening(null, FailureOf(problem));
            }
        }
        catch (AskTimeoutException)
        {
            return new BackupOpening(null, new KevaFailure(
                KevaError.NotReady,
                $"{Group.View.SelfName} did not write its checkpoint within {MaxPass.TotalMinutes} minutes; ask another node."));
        }

        var opening = new TaskCompletionSource<SnapshotOpening>(TaskCreationOptions.RunContinuationsAsynchronously);
        Checkpoints.OpenSnapshot(ChunkBytes, opening.SetResult);
        var opened = await opening.Task;
        return opened.Snapshot is { } snapshot
            ? new BackupOpening(snapshot, null)
            : new BackupOpening(null, opened.Problem is { } reason ? FailureOf(reason) : BackupSource.NoData);
    }

    private KevaFailure FailureOf(StorageProblem problem) => problem.Kind == StorageProblemKind.DiskFull
        ? new KevaFailure(
            KevaError.DiskFull,
            $"The disk of {Group.View.SelfName} is full, so its checkpoint cannot be brought up to date; ask another node.")
        : new KevaFailure(KevaError.NotReady, $"The checkpoint of {Group.View.SelfName} cannot be read: {problem.Message}.");
}
