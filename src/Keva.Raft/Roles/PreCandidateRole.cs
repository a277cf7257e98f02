using Keva.Raft.Messages;

namespace Keva.Raft.Roles;

/// <summary>
/// Before a server raises its term, it asks the other servers whether it could win an election. That way, a server that cannot win does not
/// disrupt the cluster with a higher term (§9.6).
/// </summary>
internal sealed class PreCandidateRole(RaftState state, IRoleTransitions changes) : CampaignRole(state, changes)
{
    public override RoleKind Kind => RoleKind.PreCandidate;

    public void Begin()
    {
        RequestVotes(new PreVoteRequest(State.Term.Next(), State.Log.LastEntry));
        Tally.Record(State.Self, granted: true);
        Decide();
    }

    /// <summary>
    /// If two servers ask for pre-votes at the same time, each would grant the other's request. Both would then vote for themselves, and
    /// the split vote would cost a whole election timeout. So the server whose log is behind gives up before it raises its term. If both
    /// logs end with the same entry, the server with the lower id gives up. The server that gave up can then vote for the other one. Giving
    /// up is always safe, because a server may stop asking at any time.
    /// </summary>
    public override void On(NodeId from, PreVoteRequest message)
    {
        base.On(from, message);
        if (GrantsPreVote(message)
            && message.Term == State.Term.Next()
            && (message.LastEntry != State.Log.LastEntry || from.CompareTo(State.Self) > 0))
        {
            Changes.BecomeFollower(State.Term, NodeId.None);
        }
    }

    public override void On(NodeId from, PreVoteResponse message)
    {
        if (message.Granted && message.Term != State.Term.Next())
        {
            State.Ignore("the answer belongs to an earlier question");
            return;
        }

        Tally.Record(from, message.Granted);
        Decide();
    }

    public override void On(NodeId from, VoteRequest message)
    {
        // This server has only asked for pre-votes and has not voted for itself, so it votes like a follower.
        Changes.BecomeFollower(State.Term, NodeId.None);
        Changes.Current.On(from, message);
    }

    public override void On(NodeId from, VoteResponse message) => State.Ignore("the election is over");

    protected override void Win() => Changes.BecomeCandidate(leadershipTransfer: false);
}
