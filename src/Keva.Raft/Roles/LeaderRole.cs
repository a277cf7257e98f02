using Keva.Raft.History;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Raft.Progress;
using Keva.Raft.Quorum;
using Keva.Raft.Reads;

namespace Keva.Raft.Roles;

/// <summary>
/// Appends proposals to the log, replicates the log, and decides which entries are committed (§3.5, §3.6). The leader sends messages once
/// per flush of the driver, so it sends all entries since the previous flush together. <see cref="HeartbeatRounds"/> confirms reads, and
/// <see cref="LeadershipTransfer"/> hands the leadership over.
/// </summary>
internal sealed class LeaderRole : Role
{
    private readonly ProgressTracker followers;
    private readonly BatchBuilder nextBatch = new();
    private readonly HeartbeatRounds heartbeats;
    private readonly LeadershipTransfer transfer;
    private readonly LogSender sender;
    private readonly HistoryWitness witness;
    private readonly LogIndex termStartIndex;
    private int ticksSinceQuorumCheck;
    private bool isTickOver;

    // The configuration that ends joint consensus; null if an earlier leader has begun the change.
    private ClusterConfiguration? afterJoint;

    public LeaderRole(RaftState state, IRoleTransitions changes)
        : base(state, changes)
    {
        sender = new LogSender(state);
        followers = new ProgressTracker(state);
        witness = new HistoryWitness(state, followers);
        transfer = new LeadershipTransfer(state, followers);
        followers.OnConfigurationChanged();

        // §6.4 and §3.6.2: a leader does not know how far the log is committed before it has committed an entry of its own term.
        termStartIndex = state.Log.LastIndex.Next();
        TermIdentity = state.NewTermIdentity();
        heartbeats = new HeartbeatRounds(state, followers, termStartIndex);
        Append([TermHistory.FirstEntry(new EntryId(termStartIndex, state.Term), TermIdentity)]);
        foreach (var id in followers.ByNode.Keys)
        {
            // No server can answer reads until this entry is committed, so notify every follower of the commit at once.
            AwaitCommit(id, termStartIndex);
        }

        foreach (var readId in state.LocalReads.Ids)
        {
            heartbeats.OnLocalRead(readId);
        }

        heartbeats.Broadcast();
    }

    public override RoleKind Kind => RoleKind.Leader;

    public ulong TermIdentity { get; }

    // Always true, because this server is the leader itself. A leader that loses its quorum soon steps down (§6.2).
    public override bool HasLeaderContact => true;

    private bool HasCommittedInTerm => State.Log.CommitIndex >= termStartIndex;

    public IReadOnlyDictionary<NodeId, PeerProgress> Peers => followers.ByNode;

    /// <summary>
    /// Appends each proposal to the log if the leader can accept it. Adds each of the other proposals to <paramref name="refused"/>, with
    /// the reason for the refusal.
    /// </summary>
    public void Propose(IReadOnlyList<Proposal> proposals, List<(ProposalId Id, ProposalRefusal Reason)> refused)
    {
        var refusalOfAll = proposals is [{ IsPreface: true } preface, ..] ? RefusalOf(preface, bytesBefore: 0) : null;
        var index = State.Log.LastIndex;
        var hasMoreThanPreface = false;
        foreach (var proposal in proposals)
        {
            if ((refusalOfAll ?? RefusalOf(proposal, nextBatch.Bytes)) is { } reason)
            {
                refused.Add((proposal.Id, reason));
                continue;
            }

            index = index.Next();
            var entry = new LogEntry(index, State.Term, EntryKind.Command, proposal.Payload);
            if (!nextBatch.HasRoomFor(entry, State.Options.MaxAppendBytes))
            {
                Append(nextBatch.Take());
            }

            nextBatch.Add(entry);
            hasMoreThanPreface |= !proposal.IsPreface;
        }

        if (nextBatch.Bytes == 0)
        {
            return;
        }

        // Drop a lone preface. Otherwise the retries of refused writes would fill the log with prefaces, and keep all writes out.
        var last = nextBatch.Take();
        if (hasMoreThanPreface)
        {
            Append(last);
        }
    }

    /// <summary>
    /// Begins to hand the leadership to <paramref name="target"/>, or, if that is null, to the follower with the most entries (§3.10).
    /// Returns false if no server can take it.
    /// </summary>
    public bool BeginTransfer(NodeId? target) => transfer.Begin(target);

    /// <summary>See <see cref="RaftCore.ChangeConfiguration"/>.</summary>
    public ConfigurationRefusal ChangeConfiguration(ConfigurationChange change, out string problem)
    {
        problem = "";
        if (transfer.IsUnderWay)
        {
            return ConfigurationRefusal.Stopping;
        }

        if (!State.CanPersist)
        {
            return ConfigurationRefusal.DiskFull;
        }

        // Before a leader has committed an entry of its own term, it does not know whether an earlier change is committed.
        if (!HasCommittedInTerm || !State.IsConfigurationCommitted || State.Configuration.IsJoint)
        {
            return ConfigurationRefusal.ChangeUnderWay;
        }

        var current = State.Configuration;
        if (change.ApplyTo(current, out problem) is not { } wanted)
        {
            return ConfigurationRefusal.Invalid;
        }

        if (!wanted.Equals(current) || (ReferenceEquals(change, ConfigurationChange.ToWriteDown) && !State.IsConfigurationInLog))
        {
            afterJoint = wanted;
            AppendConfiguration(wanted.Voters.SequenceEqual(current.Voters) ? wanted : wanted.JointlyWith(current));
        }

        return ConfigurationRefusal.None;
    }

    /// <summary>Whether the leader holds a valid lease, and so may serve a read without asking another server (§6.4.1).</summary>
    public bool HoldsLease => !transfer.HasSentTimeoutNow && heartbeats.HoldsLease;

    public override int TicksUntilDue =>
        !transfer.IsUnderWay && !followers.AnyDeparting && State.LocalReads.IsEmpty && !followers.AnyAwaitsTick()
            ? Math.Max(1, Math.Min(heartbeats.TicksUntilDue, State.Options.ElectionTicks - ticksSinceQuorumCheck))
            : 1;

    public override void Tick()
    {
        isTickOver = true;
        followers.Tick();
        witness.Tick();
        if (++ticksSinceQuorumCheck >= State.Options.ElectionTicks)
        {
            ticksSinceQuorumCheck = 0;
            if (witness.IsOutvoted)
            {
                Changes.EnterQuarantine(QuarantineReason.StateDiffers);
                return;
            }

            if (!followers.IsQuorumActive)
            {
                // §6.2: a leader that has lost its quorum steps down, so that its clients can look for another leader.
                Changes.BecomeFollower(State.Term, NodeId.None);
                return;
            }
        }

        transfer.Tick();
        heartbeats.Tick();
    }

    public override void OnPersisted() => AdvanceCommitIndex();

    public override void OnFlush()
    {
        heartbeats.OnFlush();
        foreach (var (id, progress) in followers.All)
        {
            if (isTickOver || transfer.IsUnderWay || !progress.Deferral.TryDefer())
            {
                sender.SendEntries(id, progress);
                progress.Deferral.OnSent(isWholeLog: progress.NextIndex > State.Log.LastIndex);
            }

            // Notify at once only the followers whose clients wait for the commit. The other followers learn of the commit with the next
            // entries. They get a separate notice only if no entries are sent before the next tick.
            if (isTickOver || progress.CommitSent < progress.AwaitedCommit)
            {
                sender.SendCommitNotice(id, progress);
            }
        }

        isTickOver = false;
    }

    /// <inheritdoc cref="ProgressTracker.AwaitCommit"/>
    public void AwaitCommit(NodeId follower, LogIndex index) => followers.AwaitCommit(follower, index);

    public override void OnReadRequested(long readId) => heartbeats.OnLocalRead(readId);

    public override void OnPeerUnreachable(NodeId peer) => followers.OnUnreachable(peer);

    public void OnSnapshotSent(NodeId peer, LogIndex lastIndex)
    {
        if (followers.ByNode.TryGetValue(peer, out var progress) && progress.State == ReplicationState.Snapshot)
        {
            progress.OnSnapshotInstalled(lastIndex);
            AdvanceCommitIndex();
        }
    }

    public void OnSnapshotFailed(NodeId peer)
    {
        if (followers.ByNode.TryGetValue(peer, out var progress) && progress.State == ReplicationState.Snapshot)
        {
            progress.OnSnapshotFailed();
        }
    }

    public override void On(NodeId from, PreVoteResponse message) => State.Ignore("the pre-vote is over");

    public override void On(NodeId from, VoteResponse message) => State.Ignore("the election is over");

    public override void On(NodeId from, HistoryProbe message) => witness.Answer(from, message);

    public override void On(NodeId from, AppendEntriesAccepted message)
    {
        if (!TryRecordContact(from, out var progress))
        {
            return;
        }

        if (message.MatchIndex > State.Log.LastIndex)
        {
            progress.HasOtherHistory = true;
            State.OnContradiction("the follower has committed entries that this leader lacks");
            return;
        }

        if (progress.State == ReplicationState.Snapshot)
        {
            State.Ignore("the follower is receiving a snapshot");
            return;
        }

        if (message.AwaitsCommit)
        {
            AwaitCommit(from, message.MatchIndex);
        }

        if (progress.OnAccepted(message.MatchIndex))
        {
            AdvanceCommitIndex();
        }

        transfer.OnProgress(from, progress);
    }

    public override void On(NodeId from, AppendEntriesRejected message)
    {
        if (TryRecordContact(from, out var progress) && !progress.OnRejected(message.RejectedPrevious, NextIndexFromHint(message.Hint)))
        {
            State.Ignore("the refusal no longer matters");
        }
    }

    public override void On(NodeId from, HeartbeatResponse message)
    {
        if (message.Round > heartbeats.Round)
        {
            State.OnContradiction("this round has not begun");
            return;
        }

        if (!TryRecordContact(from, out var progress))
        {
            return;
        }

        progress.CanPersist = message.CanPersist;
        progress.HasReportedDisk = true;
        progress.LeaseTime = message.LeaseTime;
        progress.AppliedIndex = LogIndex.Max(progress.AppliedIndex, message.AppliedIndex);
        progress.StateHash = message.StateHash;
        progress.OnHeartbeatAnswered();
        heartbeats.OnAnswer(from, message.Round);
        if (progress is { State: ReplicationState.Replicate, EmptyAppendSent: false } && progress.MatchIndex < State.Log.LastIndex
            && (progress.IsPaused || progress.NextIndex > State.Log.LastIndex))
        {
            // The leader has sent everything that it may send, but not everything is acknowledged. Find out whether the last messages were
            // lost. Ask only once per tick. Otherwise a busy leader would ask constantly: some entries are nearly always unacknowledged,
            // this code runs for every heartbeat answer, and reads cause many heartbeats.
            progress.EmptyAppendSent = true;
            sender.SendEmptyAppend(from, progress);
        }
    }

    public override void On(NodeId from, ReadIndexRequest message)
    {
        if (TryRecordContact(from, out _))
        {
            heartbeats.OnFollowerRead(from, message.ReadId);
        }
    }

    private void Append(LogEntry[] entries)
    {
        var batch = EntryBatch.Pack(entries);
        followers.OnAppended(batch.Size);
        if (State.Append(batch))
        {
            OnConfigurationChanged();
        }
    }

    private void AppendConfiguration(ClusterConfiguration configuration) =>
        Append([new LogEntry(
            State.Log.LastIndex.Next(), State.Term, EntryKind.Configuration, ClusterConfigurationCodec.Encode(configuration))]);

    private void OnConfigurationChanged()
    {
        followers.OnConfigurationChanged();
        foreach (var id in followers.ByNode.Keys)
        {
            AwaitCommit(id, State.Log.LastIndex);
        }

        transfer.OnConfigurationChanged();
    }

    private ProposalRefusal? RefusalOf(Proposal proposal, long bytesBefore)
    {
        if (!State.CanPersist && !proposal.MayUseReserve)
        {
            return ProposalRefusal.DiskFull;
        }

        // A successor wins its election only with the whole log, so the log must stop growing.
        if (transfer.IsUnderWay || !State.Configuration.IsVoter(State.Self))
        {
            return ProposalRefusal.Stopping;
        }

        // Up to half of the limit, a proposal of any size is accepted. Otherwise a few small ones could keep a large one out for ever.
        var size = proposal.Payload.Length + EntryBatchCodec.EntryOverhead;
        var waiting = State.Log.UnappliedBytes + bytesBefore;
        var tooMuch = waiting > State.Options.MaxUncommittedBytes / 2 && waiting + size > State.Options.MaxUncommittedBytes;
        return tooMuch ? ProposalRefusal.Busy : null;
    }

    private void AdvanceCommitIndex()
    {
        var log = State.Log;
        var reached = new LogIndex(Majority.ReachedBy(State.Configuration, MatchIndexOf));

        // §3.6.2, figure 3.7: entries of earlier terms are committed only together with an entry of this term.
        if (reached <= log.CommitIndex || log.TermAt(reached) != State.Term)
        {
            return;
        }

        log.CommitTo(reached);
        followers.OnCommitted(reached);
        State.OnLeaderCommit(reached);
        if (State.IsConfigurationCommitted)
        {
            OnConfigurationCommitted();
        }
    }

    private void OnConfigurationCommitted()
    {
        if (State.Configuration.IsJoint)
        {
            // §4.3: majorities of the old and of the new voters have stored the joint configuration, so the new configuration alone can
            // take over.
            AppendConfiguration(afterJoint ?? EndOfInheritedChange());
        }
        else if (!State.Configuration.IsVoter(State.Self))
        {
            StepDownAsNonVoter();
        }
    }

    // A joint configuration does not say whether its outgoing voters are removed or demoted. Keeping them destroys nothing, and the server
    // that has asked for a removal repeats its request.
    private ClusterConfiguration EndOfInheritedChange() =>
        State.DemotesVoters ? State.Configuration.WithOutgoingAsLearners() : State.Configuration.WithoutOutgoing();

    // §4.2.2: a leader that is not in the new configuration leads until that configuration is committed. It then notifies the others of the
    // commit, and asks the follower with the most entries to campaign at once. The leader has refused all proposals since that
    // configuration, so a majority has the whole log.
    private void StepDownAsNonVoter()
    {
        foreach (var (id, progress) in followers.All)
        {
            sender.SendCommitNotice(id, progress);
        }

        if (followers.BestSuccessor() is { } successor)
        {
            State.Send(successor, new TimeoutNow(State.Term));
        }

        Changes.BecomeFollower(State.Term, NodeId.None);
    }

    private long MatchIndexOf(NodeId id)
    {
        if (id == State.Self)
        {
            return State.Log.DurableIndex.Value;
        }

        return followers.ByNode.TryGetValue(id, out var progress) ? progress.MatchIndex.Value : 0;
    }

    /// <summary>
    /// Returns the index from which to resend entries. <paramref name="hint"/> is the last entry that the follower's log may share with the
    /// leader's log. If the result is at or before the start of the log, the follower needs a snapshot.
    /// </summary>
    private LogIndex NextIndexFromHint(EntryId hint)
    {
        var start = State.Log.Start;
        if (hint.Index < start.Index)
        {
            return hint.Index.Next();
        }

        var candidate = State.Log.LastEntryNotAbove(hint.Index, hint.Term);
        return candidate == start && start.Term > hint.Term ? start.Index : candidate.Index.Next();
    }

    private bool TryRecordContact(NodeId from, out PeerProgress progress)
    {
        if (!followers.ByNode.TryGetValue(from, out progress!) || progress.HasOtherHistory)
        {
            State.Ignore("the sender is not a member, or has another history");
            return false;
        }

        progress.OnContact();
        return true;
    }
}
