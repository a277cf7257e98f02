using Keva.Raft.Messages;
using Keva.Raft.Progress;

namespace Keva.Raft.Roles;

/// <summary>Hands a leader's leadership to a follower, once that follower has the whole log (§3.10).</summary>
internal sealed class LeadershipTransfer(RaftState state, ProgressTracker followers)
{
    private NodeId target;
    private bool hasAskedTarget;
    private int ticks;

    public bool IsUnderWay => !target.IsNone;

    /// <summary>
    /// Whether this leader has ever asked a follower to campaign. From then on, the leader no longer uses its lease. So that follower can
    /// campaign at any time, without waiting for the lease to expire.
    /// </summary>
    public bool HasSentTimeoutNow { get; private set; }

    /// <param name="wanted">Null for the follower with the most entries.</param>
    /// <returns>False if no server can take the leadership.</returns>
    public bool Begin(NodeId? wanted)
    {
        var chosen = wanted ?? followers.BestSuccessor();
        if (chosen is not { } successor
            || !followers.ByNode.TryGetValue(successor, out var progress)
            || !state.Configuration.IsVoter(successor)
            || !followers.HasDiskToLead(progress))
        {
            return false;
        }

        target = successor;
        hasAskedTarget = false;
        ticks = 0;
        OnProgress(successor, progress);
        return true;
    }

    public void Tick()
    {
        if (!IsUnderWay)
        {
            return;
        }

        ticks++;
        if (ticks >= state.Options.ElectionTicks)
        {
            // The target has not become leader in time, so this server continues to lead.
            target = NodeId.None;
        }
        else if (hasAskedTarget && ticks % state.Options.HeartbeatTicks == 0)
        {
            // The target has not started an election, so the TimeoutNow message may have been lost.
            state.Send(target, new TimeoutNow(state.Term));
        }
    }

    /// <summary>Asks the target to campaign as soon as it has caught up.</summary>
    public void OnProgress(NodeId follower, PeerProgress progress)
    {
        if (follower == target && !hasAskedTarget && progress.MatchIndex == state.Log.LastIndex)
        {
            // The target must now sync its vote. If this leader gave up and appended entries meanwhile, the target would lose.
            ticks = 0;
            hasAskedTarget = true;
            HasSentTimeoutNow = true;
            state.Send(target, new TimeoutNow(state.Term));
        }
    }

    public void OnConfigurationChanged()
    {
        // Only a voter can lead.
        if (!state.Configuration.IsVoter(target))
        {
            target = NodeId.None;
        }
    }
}
