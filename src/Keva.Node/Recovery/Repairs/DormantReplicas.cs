using Akka.Hosting;
using Keva.Api;
using Keva.Journal.Checkpoints;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Group;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Journaling;
using Keva.Node.Placement.Replicas;
using Keva.Node.Recovery.Replicas;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Repairs;

/// <summary>
/// Reads the replicas that a running node has on its disk, but does not run. Until it hears from a leader, a restarted node knows only the
/// groups in group 0's checkpoint, and continues no rebuild. If the data cannot be read now, the methods throw a
/// <see cref="ClusterRecoveryException"/>.
/// </summary>
/// <param name="checkpoints">The checkpoint of group 0.</param>
internal sealed class DormantReplicas(IReadOnlyActorRegistry actors, ICheckpointStore checkpoints, TimeProvider clock)
{
    private const string StillReading = "its data is still being read";

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(2);

    /// <summary>The table after all entries of group 0's log; null if no entry after the applied index can found a group.</summary>
    public async Task<SpaceTable?> FindLaterTableAsync(long appliedIndex)
    {
        // A copy of group 0 takes as much memory as the group itself, so look at the entries first.
        var log = await AskAsync<RaftActor, RecoveredLog>(CopyLog.Instance);
        return log.Entries.Any(entry => entry.Index.Value > appliedIndex && MayFoundGroup(entry))
            ? (await ApplyAsync(log)).State.Spaces
            : null;
    }

    /// <summary>A copy of group 0 after all entries of its log.</summary>
    public async Task<StateMachine> CopyMainAsync() => (await ApplyAsync(await AskAsync<RaftActor, RecoveredLog>(CopyLog.Instance))).State;

    /// <summary>Returns null if the disk has no replica of the space.</summary>
    /// <param name="newestAt">An upper bound on the time of the replica's last write; null if unknown.</param>
    public async Task<ReplicaModel?> DescribeAsync(NodeId self, Space space, DateTimeOffset? newestAt)
    {
        var checkpoint = await AskAsync<SpacesActor, object>(new PeekCheckpoint(space.Group));
        if (checkpoint is NoCheckpoint)
        {
            return null;
        }

        var peeked = await AskAsync<JournalActor, LogPeeked>(new PeekLog(new GroupId(space.Group)));
        var stored = StoredGroup.OfReplica(self, space, peeked.Log, RequireLoaded(checkpoint));
        return stored is null ? null : ReplicaInventory.ModelOf(space, stored, newestAt);
    }

    private static bool MayFoundGroup(LogEntry entry) =>
        entry.Kind == EntryKind.Command && CommandCodec.TryReadCommand(entry.Payload, out var command) && command is Transaction change
        && change.Then.Concat(change.Else).Any(MayFoundGroup);

    // A repair founds its groups with plain writes, one of which raises the counter of groups.
    private static bool MayFoundGroup(TransactionStep step) =>
        step.Kind is StepKind.CreateSpace or StepKind.ChangeLayout || step.Key.Span.SequenceEqual(SystemKeys.Spaces.Span);

    private static CheckpointLoaded RequireLoaded(object result) =>
        result as CheckpointLoaded ?? throw new ClusterRecoveryException(((CheckpointRefused)result).Problem);

    private async Task<StoredGroup> ApplyAsync(RecoveredLog log)
    {
        // A checkpoint that is read after the log was copied reaches at least to the log's start.
        var loading = new TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var timeout = clock.CreateTimer(
            _ => loading.TrySetResult(new CheckpointRefused(StillReading)), state: null, ReadTimeout, Timeout.InfiniteTimeSpan);
        checkpoints.Load(new CheckpointLoader(result => loading.TrySetResult(result)));
        return StoredGroup.Recover(log, RequireLoaded(await loading.Task), ClusterConfiguration.Empty);
    }

    private async Task<TAnswer> AskAsync<TActor, TAnswer>(object request)
        where TAnswer : class =>
        (actors.TryGet<TActor>(out var actor) ? await actor.AskWithinAsync<TAnswer>(request, ReadTimeout, clock) : null)
        ?? throw new ClusterRecoveryException(StillReading);
}
