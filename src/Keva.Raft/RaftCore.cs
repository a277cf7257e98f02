using Keva.Raft.Driver;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Raft.Progress;
using Keva.Raft.Roles;

namespace Keva.Raft;

/// <summary>
/// One server of one Raft group. It has no clock, disk or network, and depends only on its inputs, which are calls of methods such as
/// <see cref="Tick"/> and <see cref="Step"/>. After passing inputs, the caller must call <see cref="TakeReady"/> and carry out the outputs
/// that it returns. <see cref="Driver.RaftDriver"/> does that in the right order.
/// </summary>
internal sealed class RaftCore : IRoleTransitions
{
    private readonly RaftState state;
    private Role role;

    /// <param name="options">The settings.</param>
    /// <param name="self">The id of this server.</param>
    /// <param name="hardState">The recovered term and vote.</param>
    /// <param name="log">The recovered log.</param>
    /// <param name="configuration">
    /// The configuration at the start of the recovered log. Later configurations are entries in that log.
    /// </param>
    /// <param name="random">Chooses election timeouts.</param>
    /// <param name="policy">Answers the questions that only the core's owner can answer.</param>
    public RaftCore(
        RaftOptions options,
        NodeId self,
        HardState hardState,
        RaftLog log,
        ClusterConfiguration configuration,
        Random random,
        RaftPolicy policy)
    {
        Invariant.Check(!self.IsNone, "a server has an id");
        Invariant.Check(log.LastEntry.Term <= hardState.Term, "no entry has a later term than its server");
        state = new RaftState(options, self, hardState, log, configuration, random, policy);
        role = new FollowerRole(state, this);
    }

    public NodeId Self => state.Self;

    public Term Term => state.Term;

    public HardState HardState => state.HardState;

    public NodeId Leader => state.Leader;

    public RoleKind Role => role.Kind;

    public RaftLog Log => state.Log;

    /// <summary>The latest configuration in the log. It is in effect, whether or not it is committed (§4.1).</summary>
    public ClusterConfiguration Configuration => state.Configuration;

    /// <inheritdoc cref="ConfigurationHistory.BeforeLatest"/>
    internal ClusterConfiguration PreviousConfiguration => state.Configurations.BeforeLatest;

    /// <summary>The configuration that was in effect at the start of the log.</summary>
    internal ClusterConfiguration StartConfiguration => state.Configurations.AsOf(state.Log.Start.Index);

    /// <summary>Whether <see cref="Configuration"/> is an entry of the log. The first configuration of a cluster is not.</summary>
    public bool IsConfigurationInLog => state.IsConfigurationInLog;

    /// <summary>Whether <see cref="Configuration"/> is committed.</summary>
    public bool IsConfigurationCommitted => state.IsConfigurationCommitted;

    /// <summary>
    /// Whether no other server can lead, because this server is the only voter. This is false until the configuration is committed. Before
    /// that, other servers may still use the previous configuration, and may have a leader that still holds a lease.
    /// </summary>
    public bool IsAlone =>
        state is { IsConfigurationCommitted: true, Configuration: { IsJoint: false, Voters: [var only] } } && only == Self;

    /// <summary>
    /// The entry that contains the latest configuration. If the configuration is not in the log, because its entry was trimmed or never
    /// existed, this is the start of the log.
    /// </summary>
    public EntryId ConfigurationEntry
    {
        get
        {
            // The entry of the configuration may have been trimmed from the log.
            var latest = state.Configurations.LatestIndex;
            var start = state.Log.Start;
            return latest <= start.Index ? start : state.Log[latest].Id;
        }
    }

    /// <summary>The highest index that the state machine has reported as applied.</summary>
    public LogIndex ReportedApplied => state.ReportedApplied;

    /// <summary>The latest state hash that the state machine has reported.</summary>
    public StateHashMark LatestStateHash => state.StateHashes.Latest;

    /// <summary>
    /// The highest commit index that a leader, including this server, has announced since this server started; zero if none has. A server
    /// that has applied up to this index has caught up with everything that was committed when the index was announced.
    /// </summary>
    public LogIndex LeaderCommitIndex => state.LeaderCommitIndex;

    /// <summary>
    /// How many messages were dropped because they were late, or because they do not apply to this server's current role.
    /// </summary>
    public long IgnoredMessages => state.IgnoredMessages;

    /// <inheritdoc cref="RaftState.Contradictions"/>
    internal long Contradictions => state.Contradictions;

    /// <inheritdoc cref="RaftState.Quarantine"/>
    internal QuarantineReason? Quarantine => state.Quarantine;

    /// <summary>Whether this follower refuses its leader's data, because their histories do not fit together.</summary>
    internal bool IsContradicted => role is FollowerRole { IsContradicted: true };

    /// <summary>The followers that have acknowledged entries which this leader lacks.</summary>
    internal IEnumerable<NodeId> FollowersWithOtherHistory =>
        role is LeaderRole leader ? leader.Peers.Where(peer => peer.Value.HasOtherHistory).Select(peer => peer.Key) : [];

    /// <inheritdoc cref="RaftState.TrustsEveryLeader"/>
    internal bool TrustsEveryLeader { get => state.TrustsEveryLeader; init => state.TrustsEveryLeader = value; }

    /// <inheritdoc cref="RaftState.CommittedBeforeStart"/>
    internal EntryId CommittedBeforeStart { get => state.CommittedBeforeStart; init => state.CommittedBeforeStart = value; }

    Role IRoleTransitions.Current => role;

    /// <summary>What the leader knows about each follower. Empty on all other servers.</summary>
    public IEnumerable<FollowerStatus> Followers =>
        role is LeaderRole leader
            ? leader.Peers.Select(peer => new FollowerStatus(
                peer.Key,
                peer.Value.State,
                peer.Value.MatchIndex,
                peer.Value.NextIndex,
                peer.Value.AppliedIndex,
                peer.Value.StateHash,
                peer.Value.CanPersist,
                peer.Value.IsActive))
            : [];

    /// <summary>
    /// Sets the current time, which applies to all following inputs. A time that is earlier than the previous one is ignored. Only leases
    /// depend on the time.
    /// </summary>
    public void SetNow(TimeSpan now) => state.Now = now > state.Now ? now : state.Now;

    /// <summary>
    /// The number of ticks until the core has something to do, assuming that no other input arrives first; 1 means the next tick. The
    /// caller need not wake up for the earlier ticks. But before the caller passes any other input, it must call <see cref="Tick"/> once
    /// for each tick that it has skipped.
    /// </summary>
    public int TicksUntilDue => role.TicksUntilDue;

    public void Tick()
    {
        state.Tick();
        role.Tick();
    }

    /// <summary>
    /// Starts an election at once, without waiting for the election timeout. Use this in a cluster that has just been formed.
    /// </summary>
    public void Campaign()
    {
        if (role is FollowerRole && state.Leader.IsNone && state.CanCampaign)
        {
            BecomePreCandidate();
        }
    }

    /// <summary>
    /// Handles a message from another server. Compares the terms first (§3.3), then passes the message to this server's current role.
    /// </summary>
    public void Step(NodeId from, RaftMessage message)
    {
        if (!Hears(from))
        {
            state.Ignore("this server does not listen to the sender");
            return;
        }

        if (IsFromSecondLeader(from, message))
        {
            state.OnContradiction("a term has two leaders only if a server has forgotten its vote (Election Safety, §3.6)");
            return;
        }

        if (message is VoteRequest { LeadershipTransfer: false } && message.Term >= state.Term && role.HasLeaderContact)
        {
            // §4.2.3: a server that was disconnected must not depose a working leader.
            state.Ignore("this server hears from a leader");
            return;
        }

        if (message.Term > state.Term && !HandleHigherTerm(from, message))
        {
            return;
        }

        if (message.Term < state.Term)
        {
            AnswerStaleTerm(from, message);
            return;
        }

        Dispatch(from, message);
    }

    /// <summary>
    /// Appends the proposals to the log if this server leads. Adds the refused ones to <paramref name="refused"/> with
    /// the reason.
    /// </summary>
    public void Propose(IReadOnlyList<Proposal> proposals, List<(ProposalId Id, ProposalRefusal Reason)> refused)
    {
        if (role is LeaderRole leader)
        {
            leader.Propose(proposals, refused);
            return;
        }

        refused.AddRange(proposals.Select(proposal => (proposal.Id, ProposalRefusal.NotLeader)));
    }

    /// <summary>
    /// Records that clients of <paramref name="follower"/> are waiting for the proposals that were just appended. The leader will tell that
    /// follower as soon as the proposals are committed.
    /// </summary>
    public void TellOfCommit(NodeId follower) => (role as LeaderRole)?.AwaitCommit(follower, state.Log.LastIndex);

    /// <summary>
    /// Asks for a read index (§6.4). The answer is a <see cref="ConfirmedRead"/> with the same id. If the answer does not arrive within
    /// <see cref="RaftOptions.ReadTimeoutTicks"/>, it never will. The id must not be negative, and this process must not have used the id
    /// before. With <paramref name="lease"/>, a leader that holds a lease may confirm the read without a round of heartbeats (§6.4.1).
    /// </summary>
    public void RequestRead(long readId, bool lease)
    {
        Invariant.Check(readId >= 0, "a read's id is not negative");
        if (lease && role is LeaderRole { HoldsLease: true })
        {
            state.Confirm(new ConfirmedRead(readId, state.Log.CommitIndex));
            return;
        }

        state.LocalReads.Add(readId);
        role.OnReadRequested(readId);
    }

    /// <summary>
    /// The journal has made its writes up to <paramref name="sequence"/> durable. The parameter <paramref name="durable"/> is the hard
    /// state that is now on disk.
    /// </summary>
    public void OnPersisted(long sequence, HardState durable)
    {
        state.DurableHardState = durable;
        state.Log.OnPersisted(sequence);
        role.OnPersisted();
    }

    /// <summary>Tells the core whether the disk accepts writes. If the disk does not, a leader tries to hand over its leadership.</summary>
    public void SetCanPersist(bool canPersist) => state.CanPersist = canPersist;

    /// <inheritdoc cref="RaftState.UsesReserve"/>
    internal bool UsesReserve { get => state.UsesReserve; set => state.UsesReserve = value; }

    /// <summary>The index of the log entry that has set <see cref="Configuration"/>.</summary>
    internal LogIndex ConfigurationIndex => state.Configurations.LatestIndex;

    /// <inheritdoc cref="RaftPolicy.IsLastResort"/>
    internal bool IsLastResort(NodeId follower) => state.IsLastResort(follower);

    /// <inheritdoc cref="RaftState.DemotesVoters"/>
    internal bool DemotesVoters { get => state.DemotesVoters; init => state.DemotesVoters = value; }

    /// <inheritdoc cref="RaftState.Abstains"/>
    internal bool Abstains { get => state.Abstains; set => state.Abstains = value; }

    /// <summary>Whether this server is about to shut down.</summary>
    public bool IsStopping => state.IsStopping;

    /// <summary>Tells the core that this server is about to shut down. From now on, the server does not campaign.</summary>
    public void BeginStop() => state.IsStopping = true;

    /// <summary>The state machine has applied the log up to <paramref name="index"/>.</summary>
    public void OnApplied(LogIndex index, StateHashMark latest)
    {
        state.ReportedApplied = LogIndex.Max(state.ReportedApplied, index);
        state.StateHashes.Add(latest);
    }

    /// <summary>Messages to <paramref name="peer"/> may have been lost.</summary>
    public void OnPeerUnreachable(NodeId peer) => role.OnPeerUnreachable(peer);

    /// <summary>
    /// Hands leadership to <paramref name="target"/>, or, if that is null, to the follower with the most entries (§3.10). Returns false if
    /// that is not possible.
    /// </summary>
    public bool TransferLeadership(NodeId? target) => role is LeaderRole leader && leader.BeginTransfer(target);

    /// <summary>Stops leading without a successor, like a leader that has lost its quorum (§6.2).</summary>
    internal void Resign()
    {
        Invariant.Check(role is LeaderRole, "only a leader resigns");
        BecomeFollower(state.Term, NodeId.None);
    }

    /// <summary>
    /// Begins a change of the configuration, if this server leads and no other change is in progress. The change is complete when
    /// <see cref="Configuration"/> is the requested configuration and <see cref="IsConfigurationCommitted"/> is true. A leader that is not
    /// in the new configuration then stops leading.
    /// </summary>
    public ConfigurationRefusal ChangeConfiguration(ConfigurationChange change, out string problem)
    {
        problem = "";
        return role is LeaderRole leader ? leader.ChangeConfiguration(change, out problem) : ConfigurationRefusal.NotLeader;
    }

    /// <summary>
    /// Removes the log up to <paramref name="index"/>, because a checkpoint covers those entries. Returns the configuration that was in
    /// effect at that index.
    /// </summary>
    public ClusterConfiguration TrimTo(LogIndex index)
    {
        state.Log.TrimTo(index);
        state.Configurations.TrimTo(index);
        return state.Configurations.AsOf(index);
    }

    /// <summary>Until <see cref="FinishSnapshotInstall"/>, this server appends no entries and starts no election.</summary>
    public void BeginSnapshotInstall() => state.IsInstallingSnapshot = true;

    /// <summary>
    /// Called when the installation of a snapshot has ended. If it succeeded, the log now begins after the snapshot. If it failed,
    /// <paramref name="installed"/> is null.
    /// </summary>
    public void FinishSnapshotInstall(LogReset? installed)
    {
        Invariant.Check(state.IsInstallingSnapshot, "an installation ends only after it has begun");
        state.IsInstallingSnapshot = false;
        if (installed is not null)
        {
            state.Log.ResetTo(installed.Snapshot);
            state.Configurations.ResetTo(installed.Snapshot.Index, installed.Configuration);
            state.ReportedApplied = installed.Snapshot.Index;
        }
    }

    /// <summary>The follower has installed the snapshot that this leader sent.</summary>
    public void OnSnapshotSent(NodeId peer, LogIndex lastIndex) => (role as LeaderRole)?.OnSnapshotSent(peer, lastIndex);

    /// <summary>
    /// Called when this leader has abandoned the transfer of a snapshot. The leader then tries again to replicate its log to the follower.
    /// </summary>
    public void OnSnapshotFailed(NodeId peer) => (role as LeaderRole)?.OnSnapshotFailed(peer);

    /// <summary>Returns the outputs since the last call.</summary>
    /// <param name="maxCommittedBytes">About how many bytes of committed entries to return; zero for none.</param>
    public Ready TakeReady(long maxCommittedBytes)
    {
        role.OnFlush();
        var mayApply = maxCommittedBytes > 0 && !state.IsInstallingSnapshot;
        return state.TakeReady(mayApply ? state.Log.TakeCommitted(maxCommittedBytes, durableOnly: state.CanPersist) : null);
    }

    internal bool Hears(NodeId sender) => state.Quarantine is null && sender != Self;

    /// <summary>Adds the term's identity to each message on which a follower relies, so that it notices a second leader.</summary>
    internal RaftMessage WithTermIdentity(RaftMessage message) =>
        role is LeaderRole leader && message.Term == state.Term
        && message is AppendEntriesRequest or HeartbeatRequest or CommitNotice or InstallSnapshotRequest or ReadIndexResponse
            ? message with { TermIdentity = leader.TermIdentity }
            : message;

    /// <inheritdoc cref="IRoleTransitions.EnterQuarantine"/>
    internal void EnterQuarantine(QuarantineReason reason)
    {
        state.Quarantine = reason;
        BecomeFollower(state.Term, NodeId.None);
    }

    void IRoleTransitions.EnterQuarantine(QuarantineReason reason) => EnterQuarantine(reason);

    void IRoleTransitions.BecomeFollower(Term term, NodeId leader) => BecomeFollower(term, leader);

    void IRoleTransitions.BecomePreCandidate() => BecomePreCandidate();

    void IRoleTransitions.BecomeCandidate(bool leadershipTransfer)
    {
        state.EnterTerm(state.Term.Next());
        state.VoteFor(state.Self);
        state.Leader = NodeId.None;
        var candidate = new CandidateRole(state, this);
        role = candidate;
        candidate.Begin(leadershipTransfer);
    }

    void IRoleTransitions.BecomeLeader()
    {
        Invariant.Check(role is CandidateRole, "only a candidate becomes leader");
        state.Leader = state.Self;
        role = new LeaderRole(state, this);
    }

    private void BecomePreCandidate()
    {
        state.Leader = NodeId.None;
        var candidate = new PreCandidateRole(state, this);
        role = candidate;
        candidate.Begin();
    }

    private void BecomeFollower(Term term, NodeId leader)
    {
        Invariant.Check(term >= state.Term, "terms only grow");
        if (term > state.Term)
        {
            state.EnterTerm(term);
        }

        state.Leader = leader;
        role = new FollowerRole(state, this);
    }

    private bool IsFromSecondLeader(NodeId from, RaftMessage message) =>
        from != state.Leader && !state.Leader.IsNone && message.Term == state.Term
        && message is AppendEntriesRequest or HeartbeatRequest or InstallSnapshotRequest or CommitNotice or HistoryAnswer;

    /// <summary>Returns false if the message needs no further handling.</summary>
    private bool HandleHigherTerm(NodeId from, RaftMessage message)
    {
        switch (message)
        {
            case PreVoteRequest:
            case PreVoteResponse { Granted: true }:
                // The term in these messages is only proposed by a pre-candidate, so this server must not adopt that term.
                Dispatch(from, message);
                return false;
            case AppendEntriesRequest or HeartbeatRequest or InstallSnapshotRequest or CommitNotice:
                BecomeFollower(message.Term, from);
                return true;
            default:
                BecomeFollower(message.Term, NodeId.None);
                return true;
        }
    }

    private void AnswerStaleTerm(NodeId from, RaftMessage message)
    {
        switch (message)
        {
            case PreVoteRequest:
                state.Send(from, new PreVoteResponse(state.Term, Granted: false));
                break;
            case VoteRequest:
                state.Send(from, new VoteResponse(state.Term, Granted: false));
                break;
            case AppendEntriesRequest or HeartbeatRequest or InstallSnapshotRequest:
                // The type of the answer does not matter. The newer term in the answer tells the sender that it is no longer the leader
                // (§3.3).
                state.Send(
                    from,
                    new HeartbeatResponse(
                        state.Term, 0, state.ReportedApplied, state.StateHashes.Latest, state.CanPersist, LeaseTime: TimeSpan.Zero));
                break;
            case ReadIndexRequest read:
                state.Send(from, new ReadIndexResponse(state.Term, read.ReadId, LogIndex.Zero, Confirmed: false));
                break;
            default:
                state.Ignore("the message is from an earlier term");
                break;
        }
    }

    private void Dispatch(NodeId from, RaftMessage message)
    {
        switch (message)
        {
            case AppendEntriesRequest request:
                role.On(from, request);
                break;
            case AppendEntriesAccepted response:
                role.On(from, response);
                break;
            case AppendEntriesRejected response:
                role.On(from, response);
                break;
            case HeartbeatRequest request:
                role.On(from, request);
                break;
            case HeartbeatResponse response:
                role.On(from, response);
                break;
            case CommitNotice notice:
                role.On(from, notice);
                break;
            case ReadIndexRequest request:
                role.On(from, request);
                break;
            case ReadIndexResponse response:
                role.On(from, response);
                break;
            case InstallSnapshotRequest request:
                role.On(from, request);
                break;
            case PreVoteRequest request:
                role.On(from, request);
                break;
            case PreVoteResponse response:
                role.On(from, response);
                break;
            case VoteRequest request:
                role.On(from, request);
                break;
            case VoteResponse response:
                role.On(from, response);
                break;
            case TimeoutNow request:
                role.On(from, request);
                break;
            case HistoryProbe probe:
                role.On(from, probe);
                break;
            case HistoryAnswer answer:
                role.On(from, answer);
                break;
            case InstallSnapshotResponse or ForwardProposals or ForwardRefused or ForwardBarrier or ForwardBarrierSet or ForwardChange
                or ForwardChangeAnswer or ForwardTransfer or MembershipEnded:
                // Only the terms of these messages matter here. The driver handles their content.
                break;
            default:
                state.OnContradiction("no server sends this message to a Raft group");
                break;
        }
    }
}

/// <summary>What a leader knows about a follower.</summary>
internal sealed record FollowerStatus(
    NodeId Id,
    ReplicationState State,
    LogIndex MatchIndex,
    LogIndex NextIndex,
    LogIndex AppliedIndex,
    StateHashMark StateHash,
    bool CanPersist,
    bool IsActive);
