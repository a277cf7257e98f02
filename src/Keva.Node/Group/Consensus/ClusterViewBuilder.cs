using Keva.Node.Clustering;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Group.Capacity;
using Keva.Node.Group.Membership;
using Keva.Node.Health;
using Keva.Node.Remoting;
using Keva.Node.Security.Tls;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Node.Consensus;

/// <summary>This node and its cluster.</summary>
/// <param name="SelfAddresses">The addresses at which others reach this node.</param>
/// <param name="IsJoiner">Whether the node was started with seeds, in order to join an existing cluster.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterIdentity(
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
internal sealed class ClusterViewBuilder(ClusterIdentity identity, RaftCore core, Func<TimeSpan> now)
{
    private readonly CommandVersionPolicy upgrade = new(identity.Self);
    private TimeSpan? leaderContact;
    private LogIndex? initialCommit;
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

    private Quarantine? OwnQuarantine => core.Quarantine is { } reason ? Quarantine.For(reason) : null;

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

        // The Raft configuration names the command version, which says which kinds of log entries all members can read. Trust that version
        // only once the configuration is committed, because until then the configuration may be undone.
        commandVersion = core.IsConfigurationCommitted ? Math.Max(commandVersion, core.Configuration.CommandVersion) : commandVersion;
        var followers = core.Followers.ToDictionary(follower => follower.Id);
        var members = core.Configuration.Members
            .Where(member => !IsBeingReplaced(member))
            .Select(member => MemberOf(driver, member, followers.GetValueOrDefault(member.Id), connected, candidates, actorCluster, health))
            .Concat(candidates.Where(IsJoining).Select(JoiningMemberOf))
            .OrderBy(member => member.Name, StringComparer.Ordinal)
            .ToArray();
        var notReady = NotReadyReason(driver, health);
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
                Quarantine = OwnQuarantine,

                // The leader's health report takes a moment to arrive. A node that has all committed entries by then can serve.
                IsFarBehind = LagsWhileOthersServe(health)
                    && (core.LeaderCommitIndex > core.Log.LastIndex || FitnessOf(identity.Self, health).IsStalled),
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

    private string? NotReadyReason(RaftDriver driver, ClusterHealth health)
    {
        if (driver.IsStopping)
        {
            return "the node is stopping";
        }

        if (OwnQuarantine is not null || core.IsContradicted)
        {
            return OwnQuarantine?.Explanation
                ?? "this node's data contradicts the leader's: some node may run on an old copy of its directory. Keep all directories";
        }

        if (!core.Configuration.Members.IsEmpty && core.Configuration.Find(identity.Self) is null)
        {
            // This node is not a member, so either it is joining or it has left. It is joining if it was started with --join. It is also
            // joining if it knows a leader, because no leader contacts a node that has left.
            return identity.IsJoiner || !core.Leader.IsNone
                ? "the node is joining its cluster"
                : "this node is no longer a member of its cluster; to have it join again, start it with --join";
        }

        if (driver.IsInstallingSnapshot)
        {
            return "the node is catching up: it is loading a snapshot";
        }

        if (core.Leader.IsNone)
        {
            return core.Configuration.Members.IsEmpty ? "the node waits until the leader adds it to the cluster" : "no leader is known";
        }

        // To be ready, the node must apply everything that was committed when a leader first contacted it. The end of the node's own log
        // cannot be the target, because some of its entries may never have been committed.
        initialCommit ??= core.LeaderCommitIndex > LogIndex.Zero ? core.LeaderCommitIndex : null;
        var hasCaughtUp = initialCommit is { } target && driver.AppliedIndex >= target;

        // A node whose journal cannot write is not ready. The exception is a node that has caught up, that can still ask the leader, and
        // that the other members need: it stays ready, so that it still serves reads.
        if (!driver.CanPersist && (!hasCaughtUp || !driver.IsHeard || health.SurvivesWithout(identity.Self)))
        {
            const string Reason = "the journal takes no writes: its disk is full or read-only, or does not finish them";
            return health.SurvivesWithout(identity.Self) ? Reason + "; other nodes serve" : Reason;
        }

        // Reads through a node that lags by seconds run into their timeout.
        if (LagsWhileOthersServe(health))
        {
            var cause = FitnessOf(identity.Self, health).Fault ?? "is catching up: its log lags seconds behind the leader's";
            return $"the node {cause}; other nodes serve";
        }

        if (hasCaughtUp)
        {
            return null;
        }

        return initialCommit is { } committed
            ? $"the node is catching up: it has applied {driver.AppliedIndex} of {committed} entries"
            : $"the node is catching up: it has applied {driver.AppliedIndex} entries, and waits for more from the leader";
    }

    private static MemberFitness FitnessOf(NodeId id, ClusterHealth health) =>
        health.Members.FirstOrDefault(member => member.Id == id)?.Fitness ?? default;

    private bool LagsWhileOthersServe(ClusterHealth health) =>
        health.Members.Any(member => member.Id == identity.Self && member.Standing == MemberStanding.LagsBehind)
        && health.SurvivesWithout(identity.Self);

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
            Quarantine = health.Members.FirstOrDefault(known => known.Id == member.Id)?.Quarantine,
            HasConfiguration = follower?.MatchIndex >= core.ConfigurationIndex,
            IsLastResort = core.IsLastResort(member.Id),
            Fitness = FitnessOf(member.Id, health),
            Zone = gossiped?.Zone ?? "",
            EtcdUrl = gossiped?.EtcdUrl ?? "",
            Tls = isSelf ? identity.Tls : connected.GetValueOrDefault(member.Id)?.Tls,
            Capabilities = isSelf ? LocalCapabilities.All : connected.GetValueOrDefault(member.Id)?.Abilities,
            CommandVersion = upgrade.VersionOf(member.Id, connected),
            Capacity = Capacity?.CapacityOf(member.Id),
            EvictsOtherKeys = Capacity?.EvictsOtherKeys(member.Id) == true,
        };
    }
}
