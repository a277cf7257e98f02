using Keva.Raft.Messages;

namespace Keva.Raft.Roles;

/// <summary>Campaigns in a new term (§3.4).</summary>
internal sealed class CandidateRole(RaftState state, IRoleTransitions changes) : CampaignRole(state, changes)
{
    private bool ownVoteCounted;

    public override RoleKind Kind => RoleKind.Candidate;

    public void Begin(bool leadershipTransfer)
    {
        RequestVotes(new VoteRequest(State.Term, State.Log.LastEntry, leadershipTransfer));
    }

    /// <summary>
    /// The requests for votes leave only when this server's own vote is on disk. The election timeout begins then, so that a slow disk
    /// does not use up the voters' time.
    /// </summary>
    public override void Tick()
    {
        if (ownVoteCounted || !State.CanStoreVote)
        {
            base.Tick();
        }
    }

    /// <summary>
    /// Counts this server's own vote once the vote is on disk. Like any other server's vote, it must be durable before it counts.
    /// </summary>
    public override void OnPersisted()
    {
        if (!ownVoteCounted && State.DurableHardState == State.HardState)
        {
            ownVoteCounted = true;
            Tally.Record(State.Self, granted: true);
            Decide();
        }
    }

    public override void On(NodeId from, PreVoteResponse message) => State.Ignore("the pre-vote is over");

    public override void On(NodeId from, VoteResponse message)
    {
        Tally.Record(from, message.Granted);
        Decide();
    }

    protected override void Win() => Changes.BecomeLeader();
}
