using Keva.Raft.Messages;
using Keva.Raft.Progress;

namespace Keva.Raft.Reads;

/// <summary>
/// Sends a leader's heartbeats. A quorum of answers to a round proves that the server still led when the round began. That confirms the
/// reads that were waiting then (§6.4), and renews the lease (§6.4.1).
/// </summary>
/// <param name="termStartIndex">The first entry of the leader's term.</param>
internal sealed class HeartbeatRounds(RaftState state, ProgressTracker followers, LogIndex termStartIndex)
{
    private readonly ReadIndexQueue reads = new(state.Self);
    private int ticksSinceHeartbeat;

    // Whether the latest round of heartbeats went only to as many followers as a quorum needs.
    private bool wasPartialRound;

    /// <summary>The number of the latest round.</summary>
    public long Round => reads.Round;

    /// <summary>Whether the answers to the heartbeats let the leader serve a read without asking another server.</summary>
    public bool HoldsLease =>
        ConfirmsReads && (IsOnlyVoter || (reads.LeaseStart is { } start && state.Now - start < followers.LeaseTime));

    public int TicksUntilDue => AwaitsPartialRound ? 1 : HeartbeatInterval - ticksSinceHeartbeat;

    private bool IsOnlyVoter => state.Configuration is { IsJoint: false, Voters: [var only] } && only == state.Self;

    private bool HasCommittedInTerm => state.Log.CommitIndex >= termStartIndex;

    private bool ConfirmsReads => HasCommittedInTerm && !state.HoldsReads();

    private bool AwaitsPartialRound => wasPartialRound && reads.RoundsInFlight > 0;

    /// <summary>
    /// The number of ticks between two heartbeats. Heartbeats and their answers cause most wake-ups of an idle leader, so the leader sends
    /// as few heartbeats as possible. If the cluster is idle and healthy, two heartbeats per lease period are enough. They keep the lease
    /// alive, and they also prevent elections, because the followers' election timeout is longer than the lease. Heartbeats are more
    /// frequent if an answer is missing. They are also more frequent if a server's disk accepts no writes, because the answers tell the
    /// leader which servers can still write.
    /// </summary>
    private int HeartbeatInterval =>
        reads.RoundsInFlight <= 1 && state.CanPersist && followers.AreAllCaughtUp
            ? Math.Max(state.Options.HeartbeatTicks, (int)(followers.LeaseTime / (2 * state.Options.TickInterval)))
            : state.Options.HeartbeatTicks;

    public void Tick()
    {
        // Send heartbeats to all followers when the interval is over. Also do so if a round that went to only some followers is still
        // unanswered, because those followers may have died.
        if (++ticksSinceHeartbeat >= HeartbeatInterval || AwaitsPartialRound)
        {
            Broadcast();
        }
    }

    public void OnFlush()
    {
        // Two concurrent rounds are enough to keep the network busy. Reads that arrive in the meantime share the next round.
        if (reads.HasWaiting && ConfirmsReads && reads.RoundsInFlight < 2)
        {
            SendHeartbeats(reads.BeginRound(state.Log.CommitIndex, state.Now), toAll: false);
        }
    }

    public void OnLocalRead(long readId) => reads.Add(new ReadRequester(NodeId.None, readId));

    public void OnFollowerRead(NodeId from, long readId)
    {
        var requester = new ReadRequester(from, readId);
        if (ConfirmsReads && reads.IsConfirmedByRequest(from, state.Configuration))
        {
            Release(requester, state.Log.CommitIndex);
        }
        else
        {
            reads.Add(requester);
        }
    }

    public void OnAnswer(NodeId from, long round)
    {
        reads.OnAnswer(from, round);
        ReleaseConfirmedReads();
    }

    public void Broadcast()
    {
        // With SharesHeartbeats, align the counter to the node's clock, so that all groups of this node send their heartbeats at the same
        // moments. The next heartbeat may then come early.
        ticksSinceHeartbeat = state.Options.SharesHeartbeats
            ? (int)(state.Now.Ticks / state.Options.TickInterval.Ticks % HeartbeatInterval)
            : 0;

        // Before an entry of this term is committed, the commit index may be too low for reads. So the reads wait for a
        // later round (§6.4, step 1).
        var round = ConfirmsReads || !reads.HasWaiting ? reads.BeginRound(state.Log.CommitIndex, state.Now) : reads.Round;
        SendHeartbeats(round, toAll: true);
    }

    /// <param name="round">The number of this round of heartbeats. The followers repeat the number in their answers.</param>
    /// <param name="toAll">
    /// If false, the round only confirms reads, and heartbeats go to just enough followers to form a quorum with the leader. Under load,
    /// nearly all heartbeats are for reads. If every follower got them, answering them would be most of a follower's work.
    /// </param>
    private void SendHeartbeats(long round, bool toAll)
    {
        wasPartialRound = !toAll;
        foreach (var (id, progress) in followers.All)
        {
            if (toAll || reads.NeedsHeartbeat(id, state.Configuration))
            {
                var commit = progress.CommitToAnnounce(state.Log.CommitIndex);
                progress.CommitSent = LogIndex.Max(progress.CommitSent, commit);
                state.Send(id, new HeartbeatRequest(state.Term, commit, round, state.StateHashes.Latest));
            }
        }

        ReleaseConfirmedReads();
    }

    private void ReleaseConfirmedReads()
    {
        foreach (var (requester, readIndex) in reads.TakeConfirmed(state.Configuration))
        {
            Release(requester, readIndex);
        }
    }

    private void Release(ReadRequester requester, LogIndex readIndex)
    {
        if (!requester.From.IsNone)
        {
            followers.AwaitCommit(requester.From, readIndex);
            state.Send(requester.From, new ReadIndexResponse(state.Term, requester.ReadId, readIndex, Confirmed: true));
        }
        else if (state.LocalReads.Remove(requester.ReadId))
        {
            state.Confirm(new ConfirmedRead(requester.ReadId, readIndex));
        }
    }
}
