using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Group.Checkpoints;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store;

namespace Keva.Node.Recovery.Restores;

/// <summary>
/// Writes a complete new checkpoint for a Raft group that does not run. The old checkpoint stays valid until <see cref="InstallAsync"/>
/// replaces it atomically.
/// </summary>
internal sealed class CheckpointBuilder : IDisposable
{
    private readonly IIncomingCheckpoint incoming;
    private StateHash hash;

    private CheckpointBuilder(IIncomingCheckpoint incoming) => this.incoming = incoming;

    /// <exception cref="StorageException">The disk cannot be written.</exception>
    public static async Task<CheckpointBuilder> BeginAsync(ICheckpointStore checkpoints)
    {
        var opening = new TaskCompletionSource<ReceiveOpening>(TaskCreationOptions.RunContinuationsAsynchronously);
        checkpoints.BeginReceive(opening.SetResult);
        var opened = await opening.Task;
        return new CheckpointBuilder(opened.Incoming ?? throw new StorageException(opened.Problem!));
    }

    /// <exception cref="StorageException">The disk cannot be written.</exception>
    public Task AddAsync(IReadOnlyList<KeyValueRecord> records)
    {
        var kept = new CheckpointRecord[records.Count];
        for (var i = 0; i < kept.Length; i++)
        {
            hash.Add(records[i]);
            kept[i] = CheckpointRecords.From(records[i]);
        }

        return DoneAsync(completed => incoming.Add(kept, completed));
    }

    /// <summary>Replaces the current checkpoint.</summary>
    /// <param name="applied">The last log entry that the new state includes.</param>
    /// <param name="revision">The revision of the state.</param>
    /// <param name="configuration">The configuration at that entry.</param>
    /// <exception cref="StorageException">The disk cannot be written. The current checkpoint is still there.</exception>
    public Task InstallAsync(EntryId applied, long revision, ClusterConfiguration configuration) =>
        DoneAsync(completed => incoming.Install(new CheckpointMetadata(applied, revision, hash.At(revision), configuration), completed));

    public void Dispose() => incoming.Dispose();

    private static async Task DoneAsync(Action<Action<StorageProblem?>> begin)
    {
        var done = new TaskCompletionSource<StorageProblem?>(TaskCreationOptions.RunContinuationsAsynchronously);
        begin(done.SetResult);
        if (await done.Task is { } problem)
        {
            throw new StorageException(problem);
        }
    }
}
