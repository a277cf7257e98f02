using Keva.Raft.Messages;

namespace Keva.Raft.Roles;

/// <summary>The role of a server in its group (figure 3.3).</summary>
internal enum RoleKind
{
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

/// <summary>
/// What a server does with each message, depending on its role. There is one method per message type. <see cref="RaftCore.Step"/> handles
/// messages of other terms first. So here, <c>message.Term</c> is the current term, except in a pre-vote message, where it is the term of
/// the proposed election.
/// </summary>
internal abstract class Role(RaftState state, IRoleTransitions changes)
{
    public abstract RoleKind Kind { get; }

    protected RaftState State { get; } = state;

    protected IRoleTransitions Changes { get; } = changes;

    /// <summary>Whether this server has heard from a leader recently. If so, it refuses other candidates (§4.2.3).</summary>
    public virtual bool HasLeaderContact => State.TicksSinceLeaderContact < State.Options.ElectionTicks;

    /// <summary>One tick has passed.</summary>
    public abstract void Tick();

    /// <summary>See <see cref="RaftCore.TicksUntilDue"/>.</summary>
    public virtual int TicksUntilDue => 1;

    /// <summary>The journal has made a write durable.</summary>
    public virtual void OnPersisted()
    {
    }

    /// <summary>The driver is about to take the outputs.</summary>
    public virtual void OnFlush()
    {
    }

    /// <summary>A client of this server needs a read index. The read is already in <see cref="RaftState.LocalReads"/>.</summary>
    public virtual void OnReadRequested(long readId)
    {
    }

    public virtual void OnPeerUnreachable(NodeId peer)
    {
    }

    public virtual void On(NodeId from, PreVoteRequest message)
    {
        var granted = GrantsPreVote(message);
        State.Send(from, new PreVoteResponse(granted ? message.Term : State.Term, granted));
    }

    public abstract void On(NodeId from, PreVoteResponse message);

    public virtual void On(NodeId from, VoteRequest message) => State.Send(from, new VoteResponse(State.Term, Granted: false));

    public abstract void On(NodeId from, VoteResponse message);

    public virtual void On(NodeId from, AppendEntriesRequest message) => State.Ignore("the request is for followers");

    public virtual void On(NodeId from, HeartbeatRequest message) => State.Ignore("the request is for followers");

    public virtual void On(NodeId from, InstallSnapshotRequest message) => State.Ignore("the request is for followers");

    public virtual void On(NodeId from, CommitNotice message) => State.Ignore("a commit notice is for followers");

    public virtual void On(NodeId from, AppendEntriesAccepted message) => State.Ignore("this server no longer leads");

    public virtual void On(NodeId from, AppendEntriesRejected message) => State.Ignore("this server no longer leads");

    public virtual void On(NodeId from, HeartbeatResponse message) => State.Ignore("this server no longer leads");

    public virtual void On(NodeId from, ReadIndexRequest message) =>
        State.Send(from, new ReadIndexResponse(State.Term, message.ReadId, LogIndex.Zero, Confirmed: false));

    public virtual void On(NodeId from, ReadIndexResponse message) => State.Ignore("this server does not follow the sender");

    public virtual void On(NodeId from, HistoryProbe message) => State.Ignore("this server no longer leads");

    public virtual void On(NodeId from, HistoryAnswer message) => State.Ignore("this server does not follow the sender");

    public virtual void On(NodeId from, TimeoutNow message) => State.Ignore("the request is for followers");

    /// <summary>
    /// §9.6: a server grants a pre-vote if it would vote for the sender and has not heard from a leader recently.
    /// </summary>
    protected bool GrantsPreVote(PreVoteRequest message) =>
        message.Term > State.Term && !HasLeaderContact && State.Log.IsCoveredBy(message.LastEntry);
}

/// <summary>Changes the role of a server.</summary>
internal interface IRoleTransitions
{
    /// <summary>
    /// Makes this server a follower of <paramref name="leader"/> in <paramref name="term"/>, which is the current term or a later one. Pass
    /// <see cref="NodeId.None"/> if the leader is unknown.
    /// </summary>
    void BecomeFollower(Term term, NodeId leader);

    void BecomePreCandidate();

    void BecomeCandidate(bool leadershipTransfer);

    void BecomeLeader();

    /// <summary>From now on, this server ignores all messages and starts no election.</summary>
    void EnterQuarantine(QuarantineReason reason);

    /// <summary>The role after the latest change.</summary>
    Role Current { get; }
}
