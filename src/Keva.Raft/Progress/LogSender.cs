using Keva.Raft.Log;
using Keva.Raft.Messages;

namespace Keva.Raft.Progress;

/// <summary>Sends followers the entries that they lack, and tells them how far the log is committed.</summary>
internal sealed class LogSender(RaftState state)
{
    /// <summary>Sends all new entries to the follower, up to the limit for unanswered messages.</summary>
    public void SendEntries(NodeId id, PeerProgress progress)
    {
        var log = state.Log;
        while (!progress.IsPaused)
        {
            if (progress.NextIndex <= log.Start.Index)
            {
                // The log no longer contains the next entry for the follower.
                progress.BecomeSnapshot();
                state.NeedSnapshot(id);
                return;
            }

            if (progress.NextIndex > log.LastIndex)
            {
                // There is no new entry. Send an empty message only if the leader still has to find out where the logs match.
                if (progress.State == ReplicationState.Probe && progress.MatchIndex < log.LastIndex)
                {
                    SendAppend(id, progress, EntryBatch.Empty);
                }

                return;
            }

            // The last message of a window takes all that waits. With one old batch for each answer, the follower might never catch up.
            var entries = progress.Deferral.HasEntries || progress.Inflight.HasRoomForOneOnly
                ? log.Merge(progress.NextIndex, log.LastIndex, state.Options.MaxAppendBytes)
                : log.Slice(progress.NextIndex, log.LastIndex, state.Options.MaxAppendBytes);
            SendAppend(id, progress, entries);
        }
    }

    /// <summary>
    /// Sends an AppendEntries message without entries. The answer tells the leader whether earlier messages were lost, and so which entries
    /// it must resend.
    /// </summary>
    public void SendEmptyAppend(NodeId id, PeerProgress progress)
    {
        if (progress.NextIndex.Previous() < state.Log.Start.Index)
        {
            // The message would have to name the entry before NextIndex, but that entry was trimmed from the log.
            progress.BecomeProbe();
            return;
        }

        SendAppend(id, progress, EntryBatch.Empty);
    }

    /// <summary>Sends the commit index to the follower, unless the follower already knows that index.</summary>
    public void SendCommitNotice(NodeId id, PeerProgress progress)
    {
        var commit = progress.CommitToAnnounce(state.Log.CommitIndex);
        if (commit > progress.CommitSent)
        {
            progress.CommitSent = commit;
            state.Send(id, new CommitNotice(state.Term, commit));
        }
    }

    private void SendAppend(NodeId id, PeerProgress progress, EntryBatch entries)
    {
        var log = state.Log;
        var previousIndex = progress.NextIndex.Previous();
        var previousTerm = log.TermAt(previousIndex);
        Invariant.Check(previousTerm is not null, "the leader knows the entry before the ones that it sends");
        state.Send(id, new AppendEntriesRequest(state.Term, new EntryId(previousIndex, previousTerm.Value), entries, log.CommitIndex));
        var last = entries.IsEmpty ? previousIndex : entries.Last.Index;
        progress.CommitSent = LogIndex.Max(progress.CommitSent, LogIndex.Min(log.CommitIndex, last));
        if (!entries.IsEmpty || progress.State == ReplicationState.Probe)
        {
            progress.OnSent(last, entries.IsEmpty ? 0 : entries.Encoded.Length);
        }
    }
}
