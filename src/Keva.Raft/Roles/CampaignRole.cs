using Keva.Raft.Messages;
using Keva.Raft.Quorum;

namespace Keva.Raft.Roles;

/// <summary>
/// The base class of the pre-candidate and the candidate. Both count votes, and they give up if they hear from a leader of their term.
/// </summary>
internal abstract class CampaignRole : Role
{
    private readonly int electionTimeout;
    private RaftMessage? voteRequest;
    private int ticks;

    protected CampaignRole(RaftState state, IRoleTransitions changes)
        : base(state, changes)
    {
        electionTimeout = state.RandomElectionTimeout();
        Tally = new VoteTally(state.Configuration);
    }

    protected VoteTally Tally { get; }

    public override void Tick()
    {
        if (++ticks < electionTimeout)
        {
            if (ticks % State.Options.HeartbeatTicks == 0)
            {
                // The request for a vote, or its answer, may have been lost.
                RequestMissingVotes();
            }

            return;
        }

        // No server has won. Start again with a pre-vote (§9.6), so that a server that cannot win does not keep raising its term.
        if (State.CanCampaign)
        {
            Changes.BecomePreCandidate();
        }
        else
        {
            Changes.BecomeFollower(State.Term, NodeId.None);
        }
    }

    public override void On(NodeId from, AppendEntriesRequest message) => Follow(from).On(from, message);

    public override void On(NodeId from, HeartbeatRequest message) => Follow(from).On(from, message);

    public override void On(NodeId from, InstallSnapshotRequest message) => Follow(from).On(from, message);

    protected void RequestVotes(RaftMessage request)
    {
        voteRequest = request;
        RequestMissingVotes();
    }

    /// <summary>
    /// Called when the server has enough votes. A server that can no longer get enough votes becomes a follower without this call.
    /// </summary>
    protected abstract void Win();

    protected void Decide()
    {
        switch (Tally.Result)
        {
            case VoteResult.Won:
                Win();
                break;
            case VoteResult.Lost:
                Changes.BecomeFollower(State.Term, NodeId.None);
                break;
        }
    }

    private void RequestMissingVotes()
    {
        foreach (var member in State.Configuration.Members)
        {
            if (member.Id != State.Self && State.Configuration.IsVoter(member.Id) && !Tally.HasAnswered(member.Id))
            {
                State.Send(member.Id, voteRequest!);
            }
        }
    }

    // §3.4: a message from a leader of this term ends the candidacy. This method is called only for messages that only a leader sends.
    private Role Follow(NodeId leader)
    {
        Changes.BecomeFollower(State.Term, leader);
        return Changes.Current;
    }
}
