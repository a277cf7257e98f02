using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.FailureDetection;
using Keva.Node.Group.Quarantines;
using Keva.Node.Group.Upgrades;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Node.Group.Consensus;

/// <summary>
/// Says how a Raft group is doing. Exchanges health reports with the other members, and publishes the view of the cluster after each
/// heartbeat and after each change of the leader. Runs inside the <see cref="RaftActor"/>.
/// </summary>
internal sealed class StatusPublisher
{
    private readonly RaftActorSetup setup;
    private readonly RaftDriver driver;
    private readonly RaftActorPorts ports;
    private readonly VersionFloor floor;
    private readonly JournalMonitor journal;
    private readonly WriteAdmission admission;
    private readonly QuarantineMonitor quarantine;
    private readonly IReadOnlyDictionary<NodeId, PeerConnected> connected;
    private readonly ClusterViewBuilder views;
    private readonly int heartbeatTicks;
    private Leadership leadership;
    private Leadership reportedContact;
    private int ticksSinceView;

    /// <param name="connected">The nodes that answer. The actor keeps this table current.</param>
    public StatusPublisher(
        RaftActorSetup setup,
        RaftDriver driver,
        RaftActorPorts ports,
        VersionFloor floor,
        JournalMonitor journal,
        WriteAdmission admission,
        QuarantineMonitor quarantine,
        IReadOnlyDictionary<NodeId, PeerConnected> connected)
    {
        this.setup = setup;
        this.driver = driver;
        this.ports = ports;
        this.floor = floor;
        this.journal = journal;
        this.admission = admission;
        this.quarantine = quarantine;
        this.connected = connected;
        heartbeatTicks = setup.Options.HeartbeatTicks;
        Health = new HealthMonitor(setup.Self);
        views = new ClusterViewBuilder(setup.Identity, driver.Core, floor, setup.Now) { Capacity = admission.Capacity };
    }

    public HealthMonitor Health { get; }

    /// <summary>Whether the next flush must call <see cref="Publish"/>.</summary>
    public bool IsDue => ticksSinceView >= heartbeatTicks;

    /// <summary>Usually the flush after a heartbeat publishes the view. Without heartbeats, a timer must wake the actor by then.</summary>
    public int TicksUntilOverdue => setup.Options.ElectionTicks - ticksSinceView;

    public void Tick() => ticksSinceView++;

    public void PublishWithNextFlush() => ticksSinceView = heartbeatTicks;

    public string NameOf(NodeId id) => views.NameOf(id);

    /// <inheritdoc cref="ClusterViewBuilder.Describe"/>
    public string Describe(ConfigurationChange change) => views.Describe(change);

    public void OnAddresses(IReadOnlyDictionary<NodeId, MemberAddresses> addresses) => views.Addresses = addresses;

    /// <summary>Sees each message of a peer. Returns true if the message is a report, which Raft does not need.</summary>
    public bool TryHandle(NodeId from, RaftMessage message)
    {
        var now = setup.Now();
        admission.Capacity.OnReport(from, message, driver.Core.Leader, now);
        if (Health.TryHandle(from, message, now))
        {
            // The leader's report makes a starting node ready. The other members must show that report just as soon. A stopping member
            // waits for the leader's decision about its vote.
            if (message is HealthReport or ConditionReport { IsStopping: true })
            {
                PublishWithNextFlush();
            }

            return true;
        }

        if (message is QuarantineNotice notice)
        {
            quarantine.OnNotice(from, notice, now);
            return true;
        }

        if (message is AppendEntriesRequest or HeartbeatRequest)
        {
            views.OnLeaderContact();
        }

        return false;
    }

    /// <summary>Call this after each flush of the driver.</summary>
    public void CheckLeadership()
    {
        var core = driver.Core;
        var present = new Leadership(core.Term, core.Leader);
        if (present != leadership)
        {
            NodeLog.LeadershipChanged(setup.Logger, present.Term.Value, views.NameOf(present.Leader), core.Role.ToString());
            leadership = present;
            PublishWithNextFlush();
        }
    }

    /// <summary>
    /// Reports the leader to the membership actor, which manages the Akka cluster by it. A node may hear the leader, but be unable to reply
    /// because it cannot store the new term. The leader then removes that node from the Akka cluster, as if the node were cut off. So such
    /// a node reports that there is no leader.
    /// </summary>
    public void ReportLeader()
    {
        var contact = driver.IsHeard ? leadership : leadership with { Leader = NodeId.None };
        if (contact != reportedContact)
        {
            reportedContact = contact;
            ports.ReportLeader(contact);
        }
    }

    /// <param name="candidates">The nodes of this cluster known through gossip.</param>
    /// <param name="actorCluster">The state of Akka.Cluster; null if it is not known yet.</param>
    /// <param name="wantedCommands">The command version that the state machine needs.</param>
    /// <param name="isStopping">Whether the leader should know that this node stops.</param>
    public void Publish(IReadOnlyList<GossipPeer> candidates, ActorClusterView? actorCluster, int wantedCommands, bool isStopping)
    {
        ticksSinceView = 0;
        CheckHealth(candidates, isStopping);
        floor.Report();
        quarantine.Check(connected.Keys, setup.Now(), Send);
        var view = views.Build(driver, connected, candidates, actorCluster, quarantine.AddTo(Health.Current, setup.Now()), wantedCommands);
        ports.Publish(view with { LogTime = Health.Time });
    }

    private void CheckHealth(IReadOnlyList<GossipPeer> candidates, bool isStopping)
    {
        var core = driver.Core;
        var measurements = new HealthMeasurements(
            core.Configuration,
            new Leadership(core.Term, core.Leader),
            driver.DurableTerm,
            core.Followers.ToArray(),
            core.Log.LastIndex,
            journal.Check(),
            connected.ContainsKey,
            id => candidates.Any(peer => peer.Node == id && peer.Status == Serf.MemberStatus.Failed),
            setup.Now())
        {
            LogTime = driver.IsLeader ? admission.Clock.NowIn(core.Term) : 0,
            WallClock = setup.Clock.GetUtcNow(),
            FitnessOf = setup.Fitness.Of,
            IsStopping = isStopping,
            AddCapacity = admission.Capacity.AddTo,
        };
        admission.Capacity.OnLeader(core.Leader, measurements.Now);
        admission.Capacity.OnProgress(core.LeaderCommitIndex, driver.AppliedIndex);
        admission.Capacity.Refresh(core.Configuration, driver.IsLeader, measurements.Now);
        Health.Check(measurements, Send);
    }

    private void Send(NodeId to, RaftMessage message)
    {
        // A node drops a message with a field that it does not know.
        if (message is HealthReport report && connected.GetValueOrDefault(to)?.Abilities.HasFlag(NodeAbilities.DecidesStops) != true)
        {
            message = report with { Members = [.. report.Members.Select(member => member with { IsStopping = false })] };
        }

        ports.Send(to, setup.Group, message);
    }
}
