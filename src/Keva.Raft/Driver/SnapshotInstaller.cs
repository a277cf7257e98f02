using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>Receives a leader's snapshot and installs it, unless the log already has the entries that the snapshot covers.</summary>
internal sealed class SnapshotInstaller(RaftCore core, PersistQueue writes, ISnapshotPort snapshots)
{
    private readonly SnapshotReceiving receiving = new(snapshots);

    public bool IsInstalling => receiving.IsInstalling;

    public void ReceiveChunks(Ready ready)
    {
        foreach (var (from, request) in ready.SnapshotChunks)
        {
            if (request.Term != core.Term || !request.Snapshot.IsAtLeastAsUpToDateAs(core.Log.Forgotten))
            {
                // The chunk is from another term, or the snapshot is older than the log that this server deleted when it was removed from
                // the group. Dropping the chunk is safe: the leader retries a transfer that gets no answer, and will eventually have a
                // newer snapshot.
                continue;
            }

            if (!receiving.IsInstalling && LogCovers(request.Snapshot))
            {
                AnswerInstalled(from, request.Snapshot);
            }
            else if (receiving.OnChunk(from, request) is { } answer)
            {
                writes.SendWhenHardStateIsDurable(from, answer);
            }
        }

        if (receiving is { IsBetweenPieces: true, LastEntry: { } begun } && LogCovers(begun))
        {
            // Another leader has sent the entries that the snapshot contains, so the snapshot is no longer needed.
            receiving.GiveUp();
        }
    }

    public void OnChunkWritten()
    {
        if (receiving.LastEntry is { } lastEntry && LogCovers(lastEntry))
        {
            // The snapshot is no longer needed. In the meantime, the log has received the entries that the snapshot covers, for example
            // from a later leader.
            AnswerInstalled(receiving.GiveUp(), lastEntry);
        }
        else if (receiving.OnChunkWritten(core.Term) is { } answer)
        {
            writes.SendWhenHardStateIsDurable(answer.To, answer.Response);
        }
        else if (receiving.IsInstalling)
        {
            core.BeginSnapshotInstall();
        }
    }

    public void OnInstalled()
    {
        var (sender, snapshot) = receiving.OnInstalled();
        var reset = new LogReset(snapshot.LastEntry, snapshot.Configuration);
        core.FinishSnapshotInstall(reset);
        writes.Write(core.HardState, reset, null);
        writes.HandOver();
        writes.Deliver(
            new OutgoingMessage(sender, new InstallSnapshotResponse(core.Term, snapshot.LastEntry, 0, Installed: true), Durability.Log));
    }

    public void OnFailed()
    {
        if (receiving.IsInstalling)
        {
            core.FinishSnapshotInstall(null);
        }

        receiving.Forget();
    }

    /// <summary>
    /// Whether the log already has everything that the snapshot contains. That is true if the snapshot ends at or before the commit index,
    /// because committed entries are equal on all servers. It is also true if the log contains the snapshot's last entry, because all
    /// earlier entries then match the leader's, too. The log's later entries must stay, because this server may have acknowledged them
    /// (figure 5.3, step 6).
    /// </summary>
    private bool LogCovers(EntryId snapshot) => snapshot.Index <= core.Log.CommitIndex || core.Log.Contains(snapshot);

    // After this answer, the leader assumes that this server has everything up to the end of the snapshot on disk. So the log must be
    // durable before the answer leaves.
    private void AnswerInstalled(NodeId sender, EntryId snapshot) =>
        writes.SendWhenLogIsDurable(sender, new InstallSnapshotResponse(core.Term, snapshot, 0, Installed: true));
}
