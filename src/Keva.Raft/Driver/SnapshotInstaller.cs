using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>Receives a leader's snapshot and installs it, unless the log already has the entries that the snapshot covers.</summary>
internal sealed class SnapshotInstaller(RaftCore core, PersistQueue writes, ISnapshotPort snapshots, Func<long> windowBytes)
{
    private readonly SnapshotReceiver receiver = new(snapshots, windowBytes);

    public bool IsReceiving => receiver.LastEntry is not null;

    public bool IsInstalling => receiver.IsInstalling;

    public void ReceiveChunks(Ready ready)
    {
        foreach (var chunk in ready.SnapshotChunks)
        {
            var (from, request) = chunk;
            if (request.Term != core.Term || !request.Snapshot.IsAtLeastAsUpToDateAs(core.Log.Forgotten))
            {
                // The chunk is from another term, or the snapshot is older than the log that this server deleted when it was removed from
                // the group. Dropping the chunk is safe: the leader retries a transfer that gets no answer, and will eventually have a
                // newer snapshot.
                continue;
            }

            if (!receiver.IsInstalling && LogCovers(request.Snapshot))
            {
                AnswerInstalled(from, request.Snapshot);
            }
            else if (receiver.OnChunk(chunk) is { } answer)
            {
                writes.SendWhenHardStateIsDurable(from, answer);
            }
        }

        if (receiver is { IsBetweenChunks: true, LastEntry: { } begun } && LogCovers(begun))
        {
            // Another leader has sent the entries that the snapshot contains, so the snapshot is no longer needed.
            receiver.Abort();
        }
    }

    public void OnChunkWritten()
    {
        if (receiver.LastEntry is { } lastEntry && LogCovers(lastEntry))
        {
            // The snapshot is no longer needed. In the meantime, the log has received the entries that the snapshot covers, for example
            // from a later leader.
            AnswerInstalled(receiver.Abort(), lastEntry);
        }
        else if (receiver.OnChunkWritten(core.Term) is { } answer)
        {
            writes.SendWhenHardStateIsDurable(answer.To, answer.Response);
        }
        else if (receiver.IsInstalling)
        {
            core.BeginSnapshotInstall();
        }
    }

    public void OnInstalled()
    {
        var (sender, snapshot) = receiver.OnInstalled();
        var reset = new LogReset(snapshot.LastEntry, snapshot.Configuration);
        core.FinishSnapshotInstall(reset);
        core.Log.RecallTerms(snapshot.Terms);
        writes.Write(core.HardState, reset, null);
        writes.Flush();
        writes.Deliver(
            new OutgoingMessage(sender, new InstallSnapshotResponse(core.Term, snapshot.LastEntry, 0, Installed: true), Durability.Log));
    }

    public void OnFailed()
    {
        if (receiver.IsInstalling)
        {
            core.FinishSnapshotInstall(null);
        }

        receiver.Reset();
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
