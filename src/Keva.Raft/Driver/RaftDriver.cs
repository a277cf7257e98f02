using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Raft.Roles;

namespace Keva.Raft.Driver;

/// <summary>
/// Runs a <see cref="RaftCore"/> and carries out its outputs in the only safe order: it writes to the journal, sends the messages that
/// depend on these writes, and applies committed entries. The effects of the inputs are collected, and carried out at the next
/// <see cref="Flush"/>. So all inputs between two flushes together result in one write, one message per server, and one batch of entries to
/// apply. No method blocks. The result of each operation is passed to the driver later, as another input.
/// </summary>
internal sealed class RaftDriver
{
    // If a full disk completes no write for this many election timeouts, its reserve counts as used up.
    private const int TimeoutsForReserve = 8;

    private readonly GroupId group;
    private readonly RaftOptions options;
    private readonly RaftCore core;
    private readonly RaftPorts ports;
    private readonly PersistQueue writes;
    private readonly ProposalRouter router;
    private readonly Queue<(LogIndex Last, long Bytes)> unapplied = new();
    private readonly LogRetention retention;
    private readonly OutgoingSnapshots outgoingSnapshots;
    private readonly SnapshotInstaller installer;
    private readonly ConfigurationRequests changes;
    private long unappliedBytes;
    private Leadership leadership;
    private int ticksUntilHandover;
    private int ticksWaitedForReserve;
    private bool lacksOnlySpace;
    private bool hasDamagedCheckpoint;
    private (ClusterConfiguration? Configuration, bool IsCommitted) notifiedConfiguration;

    /// <param name="group">The group that the driver runs.</param>
    /// <param name="options">The core's options.</param>
    /// <param name="core">A new core.</param>
    /// <param name="ports">The driver's interfaces to the outside world.</param>
    /// <param name="callbacks">The driver's questions to its owner.</param>
    /// <param name="reset">
    /// A log reset that must be the first write to the journal, because the checkpoint is ahead of the journal (see
    /// <see cref="Recovery"/>). Null if no reset is needed.
    /// </param>
    public RaftDriver(GroupId group, RaftOptions options, RaftCore core, RaftPorts ports, DriverCallbacks callbacks, LogReset? reset)
    {
        this.group = group;
        this.options = options;
        this.core = core;
        this.ports = ports;
        writes = new PersistQueue(group, core.HardState, ports.Journal, Send);
        retention = new LogRetention(core, options);
        outgoingSnapshots = new OutgoingSnapshots(core, options, ports.Snapshots, retention, Send, callbacks);
        installer = new SnapshotInstaller(core, writes, ports.Snapshots, callbacks.SnapshotWindow);
        changes = new ConfigurationRequests(core, options, writes.SendWhenHardStateIsDurable, ports.Membership, callbacks.CheckChange);
        router = new ProposalRouter(core, options, writes, ports.Clients, callbacks.PrefaceOf);
        leadership = new Leadership(core.Term, core.Leader);
        if (reset is not null)
        {
            writes.Write(core.HardState, reset, null);
            writes.Flush();
        }
    }

    public RaftCore Core => core;

    /// <summary>Whether the journal accepts writes.</summary>
    public bool CanPersist { get; private set; } = true;

    public bool IsStopping => core.IsStopping;

    public bool IsLeader => core.Role == RoleKind.Leader;

    /// <summary>The highest index that the state machine has reported as applied.</summary>
    public LogIndex AppliedIndex => core.ReportedApplied;

    /// <summary>The latest state hash that the state machine has reported.</summary>
    public StateHashMark LatestMark => core.LatestStateHash;

    /// <summary>See <see cref="RaftCore.TicksUntilDue"/>.</summary>
    public int TicksUntilDue => !MustStepDown && outgoingSnapshots.IsIdle && router.IsIdle && changes.IsEmpty ? core.TicksUntilDue : 1;

    /// <inheritdoc cref="LogRetention.Share"/>
    internal LogShare? LogShare { get => retention.Share; set => retention.Share = value; }

    /// <summary>Whether a complete snapshot is replacing this server's state.</summary>
    internal bool IsInstallingSnapshot => installer.IsInstalling;

    /// <summary>How many snapshots this server is sending or receiving.</summary>
    internal int SnapshotTransfers => outgoingSnapshots.Transfers.Count + (installer.IsReceiving ? 1 : 0);

    // Whether this server should hand over its leadership. A leader must be able to write to its disk, and to send its checkpoint to
    // followers that lag far behind.
    private bool MustStepDown => !CanPersist || IsStopping || hasDamagedCheckpoint;

    private bool IsReserveUsedUp => ticksWaitedForReserve >= TimeoutsForReserve * options.ElectionTicks;

    public void Tick(TimeSpan now)
    {
        if (core.UsesReserve && writes.IsWaiting)
        {
            ticksWaitedForReserve++;
            UpdateReserve();
        }

        core.SetNow(now);
        core.Tick();
        outgoingSnapshots.Tick();
        changes.Tick();
        router.Tick();
        if (IsLeader && MustStepDown && --ticksUntilHandover <= 0)
        {
            // Hand the leadership to another server if one can take it. Otherwise, this server keeps leading as best it can.
            TryHandOver();
        }
    }

    /// <summary>Handles a message from another server.</summary>
    public void Receive(NodeId from, RaftMessage message, TimeSpan now)
    {
        core.SetNow(now);
        core.Step(from, message);
        if (!core.Hears(from))
        {
            return;
        }

        switch (message)
        {
            case ForwardProposals forwarded:
                router.OnForwarded(from, forwarded);
                break;
            case ForwardRefused refused:
                ports.Clients.ProposalsRefused(refused.ProposedFor, refused.Proposals, refused.Reason);
                break;
            case ForwardBarrier barrier when IsLeader && barrier.Term == core.Term:
                router.SetBarrier(from, barrier.Last);
                break;
            case ForwardBarrierSet barrier:
                ports.Clients.BarrierSet(barrier.Term, barrier.Last, barrier.Index);
                break;
            case InstallSnapshotResponse response when IsLeader && response.Term == core.Term:
                outgoingSnapshots.OnResponse(from, response);
                break;
            case ForwardChange request when !IsStopping:
                changes.OnForwarded(from, request);
                break;
            case ForwardChangeAnswer answer:
                changes.OnAnswer(answer);
                break;
            case ForwardTransfer request:
                core.TransferLeadership(request.Target.IsNone ? null : request.Target);
                break;
            case MembershipEnded ended when ended.AsOf.IsAtLeastAsUpToDateAs(core.ConfigurationEntry):
                ports.Membership?.MembershipEnded();
                break;
        }
    }

    /// <summary>
    /// Accepts proposals of this server's clients for <paramref name="term"/>. A refused proposal is never applied. Any other proposal is
    /// applied at most once, and never after an entry of a later term. If the message that forwards a proposal to the leader gets lost, the
    /// proposal is neither refused nor applied: see <see cref="RequestBarrier"/>.
    /// </summary>
    public void Propose(Term term, IReadOnlyList<Proposal> proposals) => router.Propose(term, proposals);

    /// <summary>
    /// Finds out which forwarded proposals were lost on their way to the leader. The question covers <paramref name="last"/> and all
    /// earlier proposals that were made for <paramref name="term"/>. <see cref="IClientPort.BarrierSet"/> receives the answer. If no answer
    /// arrives, call this method again.
    /// </summary>
    public void RequestBarrier(Term term, ProposalId last)
    {
        if (term == core.Term && !core.Leader.IsNone && !IsLeader && writes.IsHardStateDurable(core.HardState))
        {
            Send(core.Leader, new ForwardBarrier(term, last));
        }
    }

    /// <summary>See <see cref="RaftCore.RequestRead"/>. <see cref="IClientPort.ReadConfirmed"/> receives the answer.</summary>
    public void RequestRead(long readId, bool lease, TimeSpan now)
    {
        core.SetNow(now);
        core.RequestRead(readId, lease);
    }

    /// <summary>Called when the journal's writes up to <paramref name="sequence"/> have become durable.</summary>
    public void OnPersisted(long sequence)
    {
        writes.OnPersisted(sequence);
        ticksWaitedForReserve = 0;
        UpdateReserve();
        core.OnPersisted(sequence, writes.DurableHardState);
        writes.Release();
    }

    /// <summary>
    /// The commands that this server has accepted, and that the state machine has not reported as applied. Appends waiting proposals first.
    /// </summary>
    internal List<ReadOnlyMemory<byte>> UnappliedCommands()
    {
        router.ProposeFromInbox();
        var commands = new List<ReadOnlyMemory<byte>>();
        for (var index = LogIndex.Max(AppliedIndex, core.Log.Start.Index).Next(); index <= core.Log.LastIndex; index = index.Next())
        {
            if (core.Log[index] is { Kind: EntryKind.Command } entry)
            {
                commands.Add(entry.Payload);
            }
        }

        return commands;
    }

    /// <summary>See <see cref="RaftCore.ChangeConfiguration"/>.</summary>
    public ConfigurationRefusal ChangeConfiguration(ConfigurationChange change, out string problem)
    {
        problem = "";
        return IsStopping ? ConfigurationRefusal.Stopping : core.ChangeConfiguration(change, out problem);
    }

    /// <summary>
    /// Asks the current leader to change the Raft configuration. <see cref="IMembershipPort.ChangeEnded"/> always receives the result.
    /// </summary>
    /// <param name="requestId">A number that no other request has.</param>
    /// <param name="change">The requested change.</param>
    public void RequestChange(long requestId, ConfigurationChange change) => changes.Begin(requestId, change);

    /// <summary>
    /// Asks the leader to hand its leadership to <paramref name="target"/>. If the target is <see cref="NodeId.None"/>, the follower with
    /// the most entries becomes the leader. Returns false if no leader is known or the leadership cannot be handed over.
    /// </summary>
    public bool RequestTransfer(NodeId target)
    {
        if (IsLeader)
        {
            return core.TransferLeadership(target.IsNone ? null : target);
        }

        if (!core.Leader.IsNone)
        {
            writes.SendWhenHardStateIsDurable(core.Leader, new ForwardTransfer(core.Term, target));
        }

        return !core.Leader.IsNone;
    }

    /// <summary>
    /// Notifies a server that it has been removed from the group. Use this if the removed server still believes that it is a member. Only a
    /// leader whose configuration is committed may call this.
    /// </summary>
    public void TellMembershipEnded(NodeId server) =>
        writes.SendWhenHardStateIsDurable(server, new MembershipEnded(core.Term, core.Log.IdAt(core.Log.CommitIndex)));

    /// <summary>
    /// Whether this server can send answers to other servers. An answer must wait until the term and vote are durable. So this is false if
    /// the term or vote is not durable yet and the disk accepts no writes.
    /// </summary>
    public bool IsHeard => CanPersist || writes.IsHardStateDurable(core.HardState);

    /// <summary>The latest term that is on disk. This server sends no message with a later term.</summary>
    public Term DurableTerm => writes.DurableHardState.Term;

    /// <summary>Called when the journal does not accept all writes. Further calls update the cause.</summary>
    /// <param name="isOnlyFull">Whether the disk works, so that the journal's reserve may take votes and small entries.</param>
    public void OnJournalStalled(bool isOnlyFull = false)
    {
        if (CanPersist)
        {
            // These proposals were admitted while the disk still worked.
            router.ProposeFromInbox();
            CanPersist = false;
            ticksUntilHandover = 0;
            core.SetCanPersist(false);
        }

        lacksOnlySpace = isOnlyFull;
        UpdateReserve();
    }

    public void OnJournalResumed()
    {
        CanPersist = true;
        core.SetCanPersist(true);
        lacksOnlySpace = false;
        UpdateReserve();
    }

    /// <summary>
    /// Called when the state machine has applied the log up to <paramref name="index"/>. The latest state hash is
    /// <paramref name="latest"/>.
    /// </summary>
    public void OnApplied(LogIndex index, StateHashMark latest)
    {
        while (unapplied.TryPeek(out var batch) && batch.Last <= index)
        {
            unapplied.Dequeue();
            unappliedBytes -= batch.Bytes;
        }

        core.OnApplied(index, latest);
    }

    /// <summary>
    /// Called when a checkpoint has become durable. The entries that it covers can be deleted, except for those that slow followers still
    /// need.
    /// </summary>
    public void OnCheckpoint(LogIndex checkpoint)
    {
        var to = retention.TrimPoint(checkpoint, outgoingSnapshots.Transfers);
        if (to > core.Log.Start.Index)
        {
            var configuration = core.TrimTo(to);
            ports.Journal.Trim(group, core.Log.Start, configuration);
        }
    }

    /// <summary>Messages to <paramref name="peer"/> may have been lost.</summary>
    public void OnPeerUnreachable(NodeId peer) => core.OnPeerUnreachable(peer);

    /// <summary>
    /// Prepares this server to stop: hands over the leadership if another server can take it. Until the handover, this server refuses new
    /// proposals. After the handover, it forwards the proposals of its clients to the new leader.
    /// </summary>
    public void BeginStop()
    {
        core.BeginStop();
        TryHandOver();
    }

    public void OnSnapshotOpened(NodeId peer, SnapshotDescription snapshot) => outgoingSnapshots.OnOpened(peer, snapshot);

    public void OnSnapshotChunkRead(NodeId peer, long chunkNumber, ReadOnlyMemory<byte> data, bool isLast) =>
        outgoingSnapshots.OnChunkRead(peer, chunkNumber, data, isLast);

    /// <summary>The snapshot for <paramref name="peer"/> could not be opened or read.</summary>
    /// <param name="peer">The follower that needs the snapshot.</param>
    /// <param name="isDamaged">Whether this server's checkpoint is damaged, so that another attempt cannot succeed.</param>
    public void OnSnapshotFailed(NodeId peer, bool isDamaged = false)
    {
        hasDamagedCheckpoint |= isDamaged;
        outgoingSnapshots.Abort(peer);
    }

    public void OnSnapshotChunkWritten() => installer.OnChunkWritten();

    public void OnSnapshotInstalled()
    {
        unapplied.Clear();
        unappliedBytes = 0;
        installer.OnInstalled();
    }

    /// <summary>The snapshot could not be stored or installed. The old state is still in place.</summary>
    public void OnSnapshotReceiveFailed() => installer.OnFailed();

    /// <summary>Acts on all inputs since the last call: writes to the journal, sends messages, and applies committed entries.</summary>
    public void Flush()
    {
        router.Flush();
        var ready = core.TakeReady(options.MaxUnappliedBytes - unappliedBytes);
        Collect(ready.HardState);
        foreach (var message in ready.Messages)
        {
            writes.Deliver(message);
        }

        writes.DeliverDeferred();

        // Send the messages before starting the local writes, because entries take longer to reach a follower's disk than the leader's.
        // Raft allows a leader to send entries before its own disk has them (§10.2.1).
        writes.Flush();

        if (ready.Committed is { } committed)
        {
            unapplied.Enqueue((committed.Last.Index, committed.Size));
            unappliedBytes += committed.Size;
            ports.StateMachine.Apply(committed);
        }

        outgoingSnapshots.StartTransfers(ready);
        installer.ReceiveChunks(ready);
        writes.DeliverDeferred();
        NotifyClients(ready);
    }

    private void UpdateReserve() => core.UsesReserve = lacksOnlySpace && !IsReserveUsedUp;

    // If no other server can take the leadership now, try again with the next tick.
    private void TryHandOver() => ticksUntilHandover = core.TransferLeadership(null) ? options.ElectionTicks : 0;

    private void Collect(HardState? hardState)
    {
        if (core.Log.HasUnwritten)
        {
            core.Log.TakeUnwritten(batch =>
            {
                var sequence = writes.Write(hardState, null, batch);
                hardState = null;
                return sequence;
            });
        }

        if (hardState is not null)
        {
            writes.Write(hardState, null, null);
        }
    }

    private void Send(NodeId to, RaftMessage message) => ports.Peers.Send(to, group, core.WithTermIdentity(message));

    private void NotifyClients(Ready ready)
    {
        foreach (var read in ready.Reads)
        {
            ports.Clients.ReadConfirmed(read);
        }

        NotifyConfiguration();
        var now = new Leadership(core.Term, core.Leader);
        if (now != leadership)
        {
            leadership = now;
            ports.Clients.LeadershipChanged(now);
        }
    }

    private void NotifyConfiguration()
    {
        var configuration = core.Configuration;
        var isCommitted = core.IsConfigurationCommitted;
        if (!ReferenceEquals(configuration, notifiedConfiguration.Configuration) || isCommitted != notifiedConfiguration.IsCommitted)
        {
            notifiedConfiguration = (configuration, isCommitted);
            ports.Membership?.ConfigurationChanged(configuration, isCommitted);
            changes.OnConfiguration();
        }
    }
}
