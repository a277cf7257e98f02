using Keva.Raft.History;
using Keva.Raft.Messages;

namespace Keva.Raft.Roles;

/// <summary>Receives entries from the leader, and campaigns if it no longer hears from one (§3.4).</summary>
internal sealed class FollowerRole : Role
{
    // A server with a full disk campaigns this many election timeouts later, so that a server with disk space wins if it can.
    private const int TimeoutsOnFullDisk = 2;

    private readonly int electionTimeout;
    private readonly HistoryCheck history;
    private int ticksSinceContact;
    private int ticksSinceReadRequest;

    // The latest request that came before the answer to the probe. If it were dropped, each election would take a heartbeat longer.
    private AppendEntriesRequest? uncheckedRequest;

    public FollowerRole(RaftState state, IRoleTransitions changes)
        : base(state, changes)
    {
        history = new HistoryCheck(state);
        electionTimeout = state.RandomElectionTimeout() + Math.Max(0, -state.TicksSinceLeaderContact);
        RequestReadIndexes();
    }

    public override RoleKind Kind => RoleKind.Follower;

    public bool IsContradicted => history.IsContradicted;

    // While a client's read is waiting, the follower keeps asking the leader for a read index. So the follower must then wake up for every
    // tick.
    public override int TicksUntilDue => State.LocalReads.IsEmpty ? Math.Max(1, electionTimeout - ticksSinceContact) : 1;

    private int TicksUntilCampaign => electionTimeout + (State.CanPersist ? 0 : TimeoutsOnFullDisk * State.Options.ElectionTicks);

    public override void Tick()
    {
        // A server that cannot campaign may stay a follower without a leader for years, so the count must not overflow.
        if (ticksSinceContact < TicksUntilCampaign)
        {
            ticksSinceContact++;
        }

        history.Tick();
        if (++ticksSinceReadRequest >= State.Options.HeartbeatTicks)
        {
            // A request or its answer may have been lost.
            RequestReadIndexes();
        }

        if (ticksSinceContact < electionTimeout)
        {
            return;
        }

        if (ticksSinceContact >= TicksUntilCampaign && State.CanCampaign && !State.IsInstallingSnapshot)
        {
            Changes.BecomePreCandidate();
        }
        else
        {
            // This server does not campaign. It still forgets the leader, so that its clients do not wait for a leader that is gone.
            State.Leader = NodeId.None;
        }
    }

    public override void OnReadRequested(long readId)
    {
        if (!State.Leader.IsNone)
        {
            State.Send(State.Leader, new ReadIndexRequest(State.Term, State.ToWireReadId(readId)));
        }
    }

    public override void On(NodeId from, PreVoteResponse message) => State.Ignore("the pre-vote is over");

    public override void On(NodeId from, VoteRequest message)
    {
        // §3.4, §3.6.1. If a server already follows a leader in this term, the election is over, and the server grants no new vote.
        var votedFor = State.HardState.VotedFor;
        var granted = (votedFor == from || (votedFor.IsNone && State.Leader.IsNone))
            && State.Log.IsCoveredBy(message.LastEntry);
        if (granted)
        {
            State.VoteFor(from);
            ticksSinceContact = 0;
        }

        State.Send(from, new VoteResponse(State.Term, granted));
    }

    public override void On(NodeId from, VoteResponse message) => State.Ignore("the election is over");

    public override void On(NodeId from, AppendEntriesRequest message)
    {
        OnLeaderContact(from, message);
        history.OnEntries(message);
        var log = State.Log;
        uncheckedRequest = history.TrustsLeader ? null : message;
        if (uncheckedRequest is not null)
        {
            return;
        }

        State.OnLeaderCommit(message.CommitIndex);
        if (State.IsInstallingSnapshot
            || (!State.CanPersist && !message.Entries.IsEmpty && log.PendingBytes > State.Options.MaxUnappliedBytes))
        {
            State.Ignore("this server cannot store entries now; the leader will send them again");
            return;
        }

        if (message.Previous.Index < log.CommitIndex)
        {
            // The message starts before this follower's commit index. Committed entries are the same on all servers, so tell the leader
            // that the logs match up to that index.
            State.Send(from, new AppendEntriesAccepted(State.Term, log.CommitIndex), Durability.Log);
            return;
        }

        if (!log.Contains(message.Previous))
        {
            history.Repeat();
            var hint = log.LastEntryNotAbove(message.Previous.Index, message.Previous.Term);
            State.Send(from, new AppendEntriesRejected(State.Term, message.Previous.Index, hint, log.LastIndex));
            return;
        }

        var match = message.Previous.Index;
        if (!message.Entries.IsEmpty)
        {
            State.Append(message.Entries);
            match = message.Entries.Last.Index;
        }

        // Figure 3.1, step 5: commit only up to the last entry that is known to be equal to the leader's.
        log.CommitTo(LogIndex.Min(message.CommitIndex, match));
        State.Send(from, new AppendEntriesAccepted(State.Term, match), Durability.Log);
    }

    public override void On(NodeId from, CommitNotice message)
    {
        OnLeaderContact(from, message);
        FollowCommit(message.CommitIndex);
    }

    public override void On(NodeId from, HeartbeatRequest message)
    {
        OnLeaderContact(from, message);
        history.OnStateHash(message.StateHash);
        FollowCommit(message.CommitIndex);
        State.Send(from, new HeartbeatResponse(
            State.Term, message.Round, State.ReportedApplied, State.StateHashes.Latest, State.CanPersist, State.Options.LeaseTime));
    }

    public override void On(NodeId from, InstallSnapshotRequest message)
    {
        OnLeaderContact(from, message);
        history.OnEntry(message.Snapshot);
        if (history.TrustsLeader)
        {
            State.Receive(new IncomingSnapshotChunk(from, message) { Terms = history.LeaderTerms, IsChecked = history.IsCommitConfirmed });
        }
    }

    public override void On(NodeId from, HistoryAnswer message)
    {
        var wasTrusted = history.TrustsLeader;
        if (history.OnAnswer(message) is { } verdict)
        {
            Changes.EnterQuarantine(verdict);
        }
        else if (history.TrustsLeader && !wasTrusted)
        {
            RequestReadIndexes();
            if (uncheckedRequest is { } request)
            {
                On(from, request);
            }
        }
    }

    public override void On(NodeId from, ReadIndexResponse message)
    {
        if (!message.Confirmed)
        {
            return;
        }

        Identify(message);
        var readId = State.FromWireReadId(message.ReadId);
        if (history.TrustsLeader && State.LocalReads.Remove(readId))
        {
            State.Confirm(new ConfirmedRead(readId, message.ReadIndex));
        }
    }

    public override void On(NodeId from, TimeoutNow message)
    {
        if (State.CanCampaign && !State.IsInstallingSnapshot)
        {
            Changes.BecomeCandidate(leadershipTransfer: true);
        }
    }

    private void OnLeaderContact(NodeId leader, RaftMessage message)
    {
        ticksSinceContact = 0;
        State.OnLeaderContact();
        if (State.Leader.IsNone)
        {
            State.Leader = leader;
            RequestReadIndexes();
        }

        Identify(message);
        history.ProbeIfDue();
    }

    private void Identify(RaftMessage fromLeader)
    {
        if (history.OnTermIdentity(fromLeader.TermIdentity))
        {
            uncheckedRequest = null;
        }
    }

    // A leader announces a commit index only up to the last entry that this follower has acknowledged. But an old directory may have
    // other entries there, or none.
    private void FollowCommit(LogIndex commitIndex)
    {
        history.OnCommitIndex(commitIndex);
        if (!history.TrustsLeader)
        {
            return;
        }

        State.OnLeaderCommit(commitIndex);
        if (!State.IsInstallingSnapshot && commitIndex <= State.Log.LastIndex)
        {
            State.Log.CommitTo(commitIndex);
        }
    }

    private void RequestReadIndexes()
    {
        ticksSinceReadRequest = 0;
        if (State.Leader.IsNone || State.LocalReads.IsEmpty)
        {
            return;
        }

        foreach (var readId in State.LocalReads.Ids)
        {
            State.Send(State.Leader, new ReadIndexRequest(State.Term, State.ToWireReadId(readId)));
        }
    }
}
