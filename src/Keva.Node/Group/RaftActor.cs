using Akka.Actor;
using Keva.Journal;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Capacity;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.FailureDetection;
using Keva.Node.Group.Handover;
using Keva.Node.Group.Quarantines;
using Keva.Node.Group.Upgrades;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Node.Group;

/// <summary>
/// Runs a <see cref="RaftDriver"/>. Every message is an input for the driver. The actor first passes all waiting messages to the driver,
/// and then flushes the driver once. The flush makes the driver act on all these inputs together. So batches grow under load, and without
/// load no input has to wait. If this actor fails, the node stops.
/// </summary>
internal sealed class RaftActor : UntypedActor, IWithTimers
{
    // If the timer is this late, the process or this actor has not run for a while.
    private static readonly TimeSpan PauseThreshold = TimeSpan.FromSeconds(1);

    private readonly RaftActorSetup setup;
    private readonly RaftCollaborators collaborators;
    private readonly RaftOptions options;
    private readonly RaftDriver driver;
    private readonly RaftActorPorts ports;
    private readonly StatusPublisher status;
    private readonly LogBudget logBudget;
    private readonly IAutopilot autopilot;
    private readonly IOrderlyStop stop;
    private readonly WriteAdmission admission;
    private readonly RevisionStamper stamper;
    private readonly SuspendDetector suspendDetector;
    private readonly JournalMonitor journal;
    private readonly LeaderHandover handover;
    private readonly QuarantineMonitor quarantine;
    private readonly SortedDictionary<NodeId, PeerConnected> connected = [];
    private readonly SortedDictionary<long, IActorRef> changeRequesters = [];
    private readonly TickCounter ticks;
    private IReadOnlyList<GossipPeer> candidates = [];
    private ActorClusterView? actorCluster;
    private long lastChange;
    private int wantedCommands = CommandVersions.Automatic;
    private IActorRef? stopRequester;
    private int snapshotTransfers;
    private bool flushScheduled;

    // When the timer is due; null while no timer is set.
    private TimeSpan? armedFor;

    public RaftActor(RaftActorSetup setup, RaftCollaborators collaborators)
    {
        this.setup = setup;
        this.collaborators = collaborators;
        options = setup.Options;
        var server = setup.Server;
        var policy = new RaftPolicy(IsLastResort, HoldsReads);
        var core = new RaftCore(options, setup.Self, server.HardState, server.Log, server.Configuration, setup.Random, policy)
        {
            DemotesVoters = setup.Group == GroupId.Zero,
            CommittedBeforeStart = setup.Quarantine.Commits.Find(setup.Group),
        };
        var floor = new VersionFloor(setup.Group, core, connected, setup.Now(), setup.Logger);
        quarantine = new QuarantineMonitor(setup.Quarantine, setup.Group, core);
        quarantine.ShareVerdict();
        ports = new RaftActorPorts(collaborators, Self, core.Log, OnChangeEnded) { Complete = Complete };
        stamper = new RevisionStamper(setup.Revisions, connected, Send);
        stamper.Recover(core.Log);
        journal = new JournalMonitor(setup.JournalBusyFor, setup.JournalStalledBy);
        var callbacks = new DriverCallbacks(
            stamper.PrefaceOf, CheckChange, () => SnapshotWindows.BytesPerTransfer, OnSnapshotAbandoned, OnSnapshotOutdated);
        driver = new RaftDriver(setup.Group, options, core, ports.AsPorts(), callbacks, server.Reset);
        setup.Observer?.OnConsensusStarted(driver);
        admission = new WriteAdmission(driver, ports, setup, floor, journal);
        status = new StatusPublisher(setup, driver, ports, floor, journal, admission, quarantine, connected);
        handover = new LeaderHandover(core, setup, status.Health, ports);
        logBudget = new LogBudget(driver, options, setup.Memory);
        var now = setup.Now();
        ticks = new TickCounter(
            options.TickInterval, options.SharesHeartbeats ? new TimeSpan(now.Ticks - (now.Ticks % options.TickInterval.Ticks)) : now);
        var facts = new MemberFacts(IsNeededBySpace, admission.Capacity.HasCapacityToVote, IsStopping);
        autopilot = setup.Membership.CreateAutopilot(driver, floor, setup.Self, facts);
        stop = setup.Membership.CreateStop(driver, options, connected);
        suspendDetector = new SuspendDetector(setup.Clock, setup.Now, options.LeaseTime);

        // Request ids start at a random number. Otherwise, after a restart, this node could mistake a late answer to an old request for the
        // answer to a new one.
        lastChange = setup.Random.NextInt64(1L << 61);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private SnapshotWindows SnapshotWindows => setup.Memory.Node.SnapshotWindows;

    protected override void PreStart()
    {
        collaborators.Membership.Tell(new ConsensusStarted(setup.Group));
        if (driver.Core.IsAlone)
        {
            // No other node can be the leader, so do not wait for an election timeout.
            driver.Core.Campaign();
        }

        PublishView();
        ScheduleFlush();
    }

    protected override void PostStop() => SnapshotWindows.Count(ref snapshotTransfers, running: 0);

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case Flush: OnFlush(); break;
            case PeersChanged message: OnPeersChanged(message); break;
            case SendToPeer message: ports.Send(message.To, message.Group, message.Message); break;
            case CandidatesChanged message: candidates = message.Peers; break;
            case ActorClusterSeen message: OnActorClusterSeen(message); break;
            default:
                ShareVerdict();
                RunDueTicks();
                OnInput(received);
                ShareVerdict();
                FlushAfterWaitingMessages();
                break;
        }
    }

    private void OnInput(object input)
    {
        switch (input)
        {
            case PeerMessageReceived message: OnPeerMessage(message); break;
            case Propose message: admission.Submit(new Submission(NodeId.None, message.Term, message.Proposals)); break;
            case WritesPersisted message: driver.OnPersisted(message.Sequence); break;
            case EntriesApplied message: OnApplied(message); break;
            case RequestReadIndex message:
                driver.RequestRead(message.ReadId, message.Lease && suspendDetector.CanTrustLeases(), setup.Now());
                break;
            case TickDue: armedFor = null; break;
            case RequestBarrier message:
                handover.Deliveries.OnBarrierRequested(setup.Now());
                driver.RequestBarrier(message.Term, message.Last);
                break;
            case EndDueRecords: admission.ExpireRecords(commands: 1); break;
            case OverdueCounted message: admission.OnOverdueCounted(message); break;
            case WritesMeasured message: admission.OnMeasured(message); break;
            case VictimsFound message: admission.OnVictimsFound(message); break;
            case JournalStalled message: OnJournalStatus(message.Problem); break;
            case JournalResumed: OnJournalStatus(problem: null); break;
            case CheckpointAdvanced message: logBudget.OnCheckpoint(message.Index); break;
            case PeerConnected message: stamper.OnConnected(connected[message.Peer] = message); break;
            case PeerDisconnected message: OnPeerDisconnected(message); break;
            case SnapshotOpened message: driver.OnSnapshotOpened(message.Peer, message.Snapshot); break;
            case SnapshotChunkRead chunk: driver.OnSnapshotChunkRead(chunk.Peer, chunk.ChunkNumber, chunk.Data, chunk.IsLast); break;
            case SnapshotFailed message: driver.OnSnapshotFailed(message.Peer, message.IsDamaged); break;
            case SnapshotChunkWritten: driver.OnSnapshotChunkWritten(); break;
            case SnapshotInstalled: driver.OnSnapshotInstalled(); break;
            case SnapshotReceiveFailed: driver.OnSnapshotReceiveFailed(); break;
            case ChangeConfiguration message: OnChangeRequested(message); break;
            case BeginChange message: OnBeginChange(message); break;
            case TransferLeadership message: Sender.Tell(new TransferBegun(driver.RequestTransfer(message.Target))); break;
            case Campaign: driver.Core.Campaign(); break;
            case AnnounceStop: stop.Announce(setup.Now()); break;
            case CancelStop: stop.Cancel(); break;
            case PrepareToStop message: OnPrepareToStop(message); break;
            case CopyLog: Sender.Tell(Raft.Driver.Recovery.LogOf(driver.Core)); break;
            default: Unhandled(input); break;
        }
    }

    // A new leader takes its time from its own clock, and keys expire by that time.
    private bool IsLastResort(NodeId member) => status.Health.IsClockOff(member) || handover.HasFitterRival(member) || IsStopping(member);

    private bool IsStopping(NodeId member) =>
        member == setup.Self ? stop.IsAnnounced(setup.Now()) : status.Health.IsStopping(member, setup.Now());

    private bool IsNeededBySpace(NodeId member) => setup.Guard?.IsNeeded(driver, member) == true;

    private bool HoldsReads() => admission.IsExpiring;

    private ChangeVeto? CheckChange(ConfigurationChange change) => setup.Guard?.CheckChange(driver, change);

    private void OnSnapshotAbandoned(NodeId peer, string reason) => NodeLog.SnapshotAbandoned(setup.Logger, status.NameOf(peer), reason);

    private void OnSnapshotOutdated(NodeId peer) => NodeLog.SnapshotOutdated(setup.Logger, status.NameOf(peer));

    private void ShareVerdict()
    {
        if (quarantine.ShareVerdict())
        {
            status.PublishWithNextFlush();
        }
    }

    private void OnApplied(EntriesApplied message)
    {
        wantedCommands = message.WantedCommands;
        driver.OnApplied(message.Index, message.LatestMark);
    }

    private void OnActorClusterSeen(ActorClusterSeen message)
    {
        actorCluster = message.View;
        status.ReportLeader();
    }

    // If no message is waiting, flush at once. Otherwise the actor would schedule each flush by sending itself a message, which on an idle
    // leader would add five messages for each write.
    private void FlushAfterWaitingMessages()
    {
        if (((ActorCell)Context).HasMessages)
        {
            ScheduleFlush();
        }
        else
        {
            OnFlush();
        }
    }

    private void ScheduleFlush()
    {
        if (!flushScheduled)
        {
            flushScheduled = true;
            Self.Tell(Flush.Instance);
        }
    }

    private void OnFlush()
    {
        flushScheduled = false;
        if (status.IsDue)
        {
            CheckJournal();
            RunAutopilot();
            logBudget.Update();
        }

        admission.Flush();
        SnapshotWindows.Count(ref snapshotTransfers, driver.SnapshotTransfers);
        status.CheckLeadership();
        if (actorCluster is not null)
        {
            status.ReportLeader();
        }

        if (status.IsDue)
        {
            PublishView();
        }

        ArmTimer();
    }

    // Runs the Raft ticks that have become due. This happens before each input, so that Raft's clock is up to date when it handles the
    // input.
    private void RunDueTicks()
    {
        var now = setup.Now();
        if (now - armedFor >= PauseThreshold)
        {
            // Forget the timer, so that one pause counts once. The next flush sets a new timer.
            armedFor = null;
            admission.OnPause();
        }

        for (var count = ticks.TakeDue(now); count > 0; count--)
        {
            OnTick();
        }
    }

    private void ArmTimer()
    {
        var isUrgent = stopRequester is not null || admission.IsWaiting || handover.IsUrgent;
        ticks.Schedule(isUrgent ? 1 : Math.Min(driver.TicksUntilDue, status.TicksUntilOverdue));

        // Only move the timer to an earlier time. A timer that fires too early does no harm, and costs less than resetting the timer for
        // each message.
        if (armedFor is null || ticks.ScheduledFor < armedFor)
        {
            var wait = ticks.ScheduledFor - setup.Now();
            armedFor = ticks.ScheduledFor;
            Timers.StartSingleTimer(TickDue.Instance, TickDue.Instance, wait > TimeSpan.Zero ? wait : TimeSpan.Zero);
        }
    }

    private void OnJournalStatus(StorageProblem? problem)
    {
        journal.OnProblem(problem);
        CheckJournal();
    }

    // A hung disk is treated like a read-only disk: the journal counts as unable to write, and the node must not be the leader.
    private void CheckJournal()
    {
        if (journal.Check() == JournalCondition.TakesWrites)
        {
            driver.OnJournalResumed();
        }
        else
        {
            driver.OnJournalStalled(journal.LacksOnlySpace);
        }
    }

    private void OnPeerMessage(PeerMessageReceived message)
    {
        if (message.Message is ConditionReport && setup.Group != GroupId.Zero && driver.IsLeader && IsNonMember(message.From))
        {
            // The sender wrongly considers itself a member, so tell it that its membership has ended. In the main Raft group (group 0), the
            // leader finds such nodes through gossip. In other groups, the leader learns of such a node only when the node sends a
            // ConditionReport.
            driver.TellMembershipEnded(message.From);
            return;
        }

        if (status.TryHandle(message.From, message.Message))
        {
            return;
        }

        if (message.Message is ForwardProposals forwarded
            && !forwarded.Proposals.All(proposal => CommandCodec.IsWellFormed(proposal.Payload)))
        {
            // If a malformed command got into the log, every node that applies it would stop.
            NodeLog.MalformedProposals(setup.Logger, status.NameOf(message.From));
            return;
        }

        Receive(message.From, message.Message);
    }

    private void Receive(NodeId from, RaftMessage received)
    {
        switch (received)
        {
            case ForwardProposals message: admission.Submit(new Submission(from, message.Term, message.Proposals)); break;
            case ForwardBarrier message: admission.Submit(new Submission(from, message.Term, []) { Barrier = message }); break;
            case ForwardRefused { Reason: ProposalRefusal.StoreFull } message: ports.NotifyClients(message); break;
            case AppendEntriesRequest message when admission.LacksCapacityFor(message.Entries): break;
            case ForwardBarrierSet:
                handover.Deliveries.OnBarrierSet();
                driver.Receive(from, received, setup.Now());
                break;
            case HeartbeatResponse message:
                driver.Receive(from, message, setup.Now());
                admission.OnFollowerDisk(message.CanPersist);
                break;
            default: driver.Receive(from, received, setup.Now()); break;
        }
    }

    // A follower's watchers would otherwise get the last write only with the leader's next tick.
    private RaftMessage Complete(RaftMessage message) =>
        message is AppendEntriesAccepted accepted && setup.IsWatched() ? accepted with { AwaitsCommit = true } : stamper.Complete(message);

    private void Send(NodeId to, RaftMessage message) => ports.Send(to, setup.Group, message);

    private bool IsNonMember(NodeId node) =>
        driver.Core is { IsConfigurationCommitted: true, Configuration: { IsJoint: false } configuration }
        && configuration.Find(node) is null;

    private void OnPeerDisconnected(PeerDisconnected message)
    {
        connected.Remove(message.Peer);
        driver.OnPeerUnreachable(message.Peer);

        // Publish the loss with the next flush. Otherwise another member could get the stop permit, although the cluster now needs it.
        status.PublishWithNextFlush();
    }

    private void OnPeersChanged(PeersChanged message)
    {
        ports.Peers = message.Actors;
        status.OnAddresses(message.Addresses);
        PublishView();
    }

    private void OnChangeRequested(ChangeConfiguration message)
    {
        changeRequesters[++lastChange] = Sender;
        driver.RequestChange(lastChange, message.Change);
    }

    private void OnBeginChange(BeginChange message)
    {
        if (driver.Core.Term == message.Term && driver.Core.Configuration.Equals(message.From))
        {
            driver.ChangeConfiguration(message.Change, out _);
        }
    }

    private void OnChangeEnded(long requestId, ConfigurationRefusal refusal, string problem)
    {
        if (changeRequesters.Remove(requestId, out var requester))
        {
            requester.Tell(new ConfigurationChangeEnded(refusal, problem), Self);
        }
    }

    private void OnTick()
    {
        driver.Tick(setup.Now());
        suspendDetector.Check();
        admission.CheckForSleep();
        handover.Tick(setup.Now());
        status.Tick();
        if (stopRequester is null)
        {
            return;
        }

        var mayEnd = stop.Tick(candidates, setup.Now());
        if (mayEnd)
        {
            PublishView();
            stopRequester.Tell(LeadershipHandedOver.Instance);
            stopRequester = null;
        }
    }

    private void RunAutopilot()
    {
        if (autopilot.Decide(connected, candidates, actorCluster, wantedCommands, setup.Now()) is { } change)
        {
            NodeLog.MembersChanging(setup.Logger, status.Describe(change));
        }
    }

    private void OnPrepareToStop(PrepareToStop message)
    {
        stopRequester = Sender;
        stop.Begin(candidates, message.TimeLimit, setup.Now());
        PublishView();
    }

    private void PublishView() => status.Publish(candidates, actorCluster, wantedCommands, stop.IsAnnounced(setup.Now()));

    private sealed record TickDue
    {
        public static readonly TickDue Instance = new();
    }

    private sealed record Flush
    {
        public static readonly Flush Instance = new();
    }
}
