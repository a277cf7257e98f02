using Keva.Node.Clustering;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Group.Capacity;
using Keva.Node.Group.Upgrades;
using Keva.Node.Health;
using Keva.Node.Security.Tls;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Node.Group.Consensus;

/// <summary>This node and its cluster.</summary>
/// <param name="SelfAddresses">The addresses at which others reach this node.</param>
/// <param name="IsJoiner">Whether the node was started with seeds, in order to join an existing cluster.</param>
internal sealed record ClusterIdentity(
    string ClusterName,
    ClusterId Cluster,
    NodeId Self,
    string SelfName,
    string SoftwareVersion,
    MemberAddresses SelfAddresses,
    bool IsJoiner)
{
    /// <summary>How this node uses TLS on incoming and outgoing connections.</summary>
    public TlsMode Tls { get; init; }
}

/// <summary>Uses Raft's state to build the view of the cluster that users see: the members, the leader and their status.</summary>
internal sealed class ClusterViewBuilder(ClusterIdentity identity, RaftCore core, VersionFloor floor, Func<TimeSpan> now)
{
    private readonly CommandVersionPolicy upgrade = new(identity.Self);
    private readonly Readiness readiness = new(identity, core, floor);
    private readonly LostVotes lostVotes = new();
    private TimeSpan? leaderContact;
    private NodeId seenLeader;
    private long leaderChanges;
    private int commandVersion = CommandVersions.First;

    /// <summary>
    /// The addresses that other nodes have announced to this node. For a node that has announced no addresses, the view uses the addresses
    /// in the Raft configuration.
    /// </summary>
    public IReadOnlyDictionary<NodeId, MemberAddresses> Addresses { get; set; } = new Dictionary<NodeId, MemberAddresses>();

    /// <summary>Tracks the capacity of the members.</summary>
    public CapacityMonitor? Capacity { get; init; }

    public void OnLeaderContact() => leaderContact = now();

    public string NameOf(NodeId id) => id.IsNone ? "nobody" : core.Configuration.Find(id)?.Name ?? id.ToString();

    /// <summary>Describes a change of the Raft configuration, for a log message.</summary>
    public string Describe(ConfigurationChange change) => string.Join(
        "; ",
        new (string Verb, IEnumerable<string> Names)[]
        {
            ("removes", change.Remove.Select(NameOf)),
            ("adds or moves", change.Put.Select(member => $"{member.Name} at {member.PeerAddress}")),
            ("promotes", change.Promote.Select(NameOf)),
            ("takes the vote from", change.Demote.Select(NameOf)),
            ("raises the command version to", change.CommandVersion is { } version ? [$"{version}"] : []),
        }.Where(part => part.Names.Any()).Select(part => $"{part.Verb} {string.Join(", ", part.Names)}"));

    /// <param name="driver">The consensus.</param>
    /// <param name="connected">The nodes that answer, and their versions.</param>
    /// <param name="candidates">The nodes of this cluster known through gossip.</param>
    /// <param name="actorCluster">The state of Akka.Cluster; null if it is not known yet.</param>
    /// <param name="health">The health of the members.</param>
    /// <param name="wantedCommands">The command version (the set of allowed kinds of log entries) that the state machine needs.</param>
    public ViewPublished Build(
        RaftDriver driver,
        IReadOnlyDictionary<NodeId, PeerConnected> connected,
        IReadOnlyList<GossipPeer> candidates,
        ActorClusterView? actorCluster,
        ClusterHealth health,
        int wantedCommands)
    {
        if (driver.IsLeader)
        {
            leaderContact = now();
        }

        CountLeaderChanges();
        lostVotes.Observe(core.Configuration, core.PreviousConfiguration);

        // An uncommitted configuration may be undone, so its command version does not count. But the one before it is committed, because
        // a leader makes one change at a time.
        var committed = core.IsConfigurationCommitted ? core.Configuration : core.PreviousConfiguration;
        commandVersion = Math.Max(commandVersion, committed.CommandVersion);
        var followers = core.Followers.ToDictionary(follower => follower.Id);
        var members = core.Configuration.Members
            .Where(member => !IsBeingReplaced(member))
            .Select(member => MemberOf(driver, member, followers.GetValueOrDefault(member.Id), connected, candidates, actorCluster, health))
            .Concat(candidates.Where(IsJoining).Select(JoiningMemberOf))
            .OrderBy(member => member.Name, StringComparer.Ordinal)
            .ToArray();
        var notReady = readiness.WhyNotReady(driver, health);
        return new ViewPublished(
            new ClusterView(
                identity.ClusterName,
                identity.Cluster.ToString(),
                identity.Self,
                identity.SelfName,
                core.Leader,
                core.Term,
                core.Log.CommitIndex.Value,
                driver.AppliedIndex.Value,
                notReady is null,
                notReady,
                driver.IsStopping,
                members)
            {
                Departed = DepartedOf(candidates),
                CommandVersion = commandVersion,
                CommandsHeldBackBy = upgrade.HeldBackBy(core.Configuration, connected, wantedCommands),
                Health = health,
                Quarantine = readiness.OwnQuarantine,
                VersionWait = floor.WhyWaiting,
                IsFarBehind = readiness.IsFarBehind(health),
                GroupSizes = Capacity?.Groups ?? [],
            },
            leaderContact,
            Statistics(driver));
    }

    // The consensus publishes a view after each change of the leader, so this method sees every new leader.
    private void CountLeaderChanges()
    {
        if (core.Leader != seenLeader && !core.Leader.IsNone)
        {
            seenLeader = core.Leader;
            leaderChanges++;
        }
    }

    private ConsensusStatistics Statistics(RaftDriver driver) => new(
        core.Log.LastIndex.Value,
        core.Log.DurableIndex.Value,
        core.Log.LastIndex.Value - core.Log.Start.Index.Value,
        core.Log.RetainedBytes,
        core.IgnoredMessages,
        leaderChanges,
        driver.CanPersist)
    {
        LastTerm = core.Log.LastEntry.Term.Value,
        Forgotten = core.Log.Forgotten,
    };

    // After a restart, Akka.Cluster may know two incarnations of the same node for a while. Prefer the reachable one.
    private static ActorSystemStatus? StatusIn(ActorClusterView? cluster, NodeId node) => cluster?.Members
        .Where(member => member.Run.Node == node)
        .OrderBy(member => member.Status is ActorSystemStatus.Down or ActorSystemStatus.Unreachable)
        .Select(member => (ActorSystemStatus?)member.Status)
        .FirstOrDefault();

    // A node that has lost its data rejoins by replacing the old member that has its name. The view shows such a node only after that
    // replacement.
    private bool IsJoining(GossipPeer peer) =>
        peer is { IsJoining: true, Status: Serf.MemberStatus.Alive } && core.Configuration.Members.All(member => member.Name != peer.Name);

    // While a node replaces the member of the same name, the joint configuration contains both the old and the new node.
    private bool IsBeingReplaced(RaftMember member) =>
        !core.Configuration.Voters.Contains(member.Id)
        && !core.Configuration.Learners.Contains(member.Id)
        && core.Configuration.Members.Any(other => other.Name == member.Name && other.Id != member.Id);

    // Usually no node has left. In that case, this allocates nothing.
    private static NodeId[] DepartedOf(IReadOnlyList<GossipPeer> candidates) =>
        candidates.Any(peer => peer.Status == Serf.MemberStatus.Left)
            ? [.. candidates.Where(peer => peer.Status == Serf.MemberStatus.Left).Select(peer => peer.Node)]
            : [];

    private static MemberView JoiningMemberOf(GossipPeer peer) => new(
        peer.Node, peer.Name, peer.PeerAddress, peer.HttpAddress, MemberRole.Learner, MemberStatus.Joining,
        MatchIndex: null, AppliedIndex: null, StateHash: null, peer.Version);

    private MemberView MemberOf(
        RaftDriver driver,
        RaftMember member,
        FollowerStatus? follower,
        IReadOnlyDictionary<NodeId, PeerConnected> connected,
        IReadOnlyList<GossipPeer> candidates,
        ActorClusterView? actorCluster,
        ClusterHealth health)
    {
        var isSelf = member.Id == identity.Self;
        var addresses = isSelf
            ? identity.SelfAddresses
            : Addresses.GetValueOrDefault(member.Id) ?? new MemberAddresses(member.PeerAddress, member.HttpAddress);
        var asFollower = core.Configuration.IsVoter(member.Id) ? MemberRole.Voter : MemberRole.Learner;
        var role = member.Id == core.Leader ? MemberRole.Leader : asFollower;
        var standing = health.Members.FirstOrDefault(known => known.Id == member.Id)?.Standing ?? MemberStanding.Unknown;
        var status = isSelf || standing != MemberStanding.Silent ? MemberStatus.Up : MemberStatus.Failed;
        var mark = isSelf ? driver.LatestMark : follower?.StateHash ?? StateHashMark.None;
        var gossiped = candidates.FirstOrDefault(peer => peer.Node == member.Id);
        return new MemberView(
            member.Id,
            member.Name,
            addresses.PeerAddress,
            addresses.HttpAddress,
            role,
            isSelf && driver.IsStopping ? MemberStatus.Leaving : status,
            isSelf ? core.Log.DurableIndex.Value : follower?.MatchIndex.Value,
            isSelf ? driver.AppliedIndex.Value : follower?.AppliedIndex.Value,
            mark.Index == LogIndex.Zero ? null : $"{mark.Hash:x32}@{mark.Index}",
            isSelf ? identity.SoftwareVersion : connected.GetValueOrDefault(member.Id)?.SoftwareVersion)
        {
            IsSuspected = status == MemberStatus.Failed
                && candidates.Any(peer => peer.Node == member.Id && peer.Status == Serf.MemberStatus.Alive),
            ActorSystem = StatusIn(actorCluster, member.Id),
            Standing = standing,
            LostVote = lostVotes.Explain(member.Id),
            Quarantine = health.Members.FirstOrDefault(known => known.Id == member.Id)?.Quarantine,
            HasConfiguration = follower?.MatchIndex >= core.ConfigurationIndex,
            IsLastResort = core.IsLastResort(member.Id),
            Fitness = health.FitnessOf(member.Id),
            Zone = gossiped?.Zone ?? "",
            EtcdUrl = gossiped?.EtcdUrl ?? "",
            Tls = isSelf ? identity.Tls : connected.GetValueOrDefault(member.Id)?.Tls,
            Capabilities = isSelf ? LocalCapabilities.All : connected.GetValueOrDefault(member.Id)?.Abilities,
            CommandVersion = upgrade.VersionOf(member.Id, connected),
            Capacity = Capacity?.CapacityOf(member.Id),
            EvictsOtherKeys = Capacity?.EvictsOtherKeys(member.Id) == true,
            HasOtherQuotas = Capacity?.HasOtherQuotas(member.Id) == true,
        };
    }
}
