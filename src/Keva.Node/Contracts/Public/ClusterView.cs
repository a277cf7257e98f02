using Keva.Node.Clustering;
using Keva.Node.Contracts;
using Keva.Node.Health;
using Keva.Node.Security.Tls;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Node.Gateway;

/// <summary>A member's role in the cluster, as far as this node knows.</summary>
public enum MemberRole
{
    Leader,
    Voter,
    Learner,
}

/// <summary>A member's state, as far as this node knows.</summary>
public enum MemberStatus
{
    Up,
    Failed,
    Joining,
    Leaving,
    Left,
}

/// <summary>A member in a <see cref="ClusterView"/>. Properties that this node does not know are null.</summary>
public sealed record MemberView(
    NodeId Id,
    string Name,
    string PeerAddress,
    string HttpAddress,
    MemberRole Role,
    MemberStatus Status,
    long? MatchIndex,
    long? AppliedIndex,
    string? StateHash,
    string? Version)
{
    /// <summary>Whether this node has no connection to the member, although gossip still considers the member alive.</summary>
    public bool IsSuspected { get; init; }

    /// <summary>The member's status in Akka.Cluster; null if the member is not in the Akka cluster.</summary>
    public ActorSystemStatus? ActorSystem { get; init; }

    /// <summary>Whether the member accepts and opens plain connections, TLS connections, or both.</summary>
    public TlsMode? Tls { get; init; }

    /// <summary>The features of the member's release; null if this node has no connection to the member.</summary>
    internal NodeAbilities? Capabilities { get; init; }

    /// <summary>The highest command version that the member can read; the first version if the member does not answer.</summary>
    internal int CommandVersion { get; init; } = CommandVersions.First;

    /// <summary>Whether the member is healthy, and if not, why. The same value as in <see cref="ClusterView.Health"/>.</summary>
    internal MemberStanding Standing { get; init; }

    /// <summary>Why the member no longer votes; null unless this node has seen the member lose its vote.</summary>
    internal string? LostVote { get; init; }

    /// <inheritdoc cref="MemberHealth.Quarantine"/>
    internal Quarantine? Quarantine { get; init; }

    /// <summary>Whether the member has stored the present configuration. Only the leader knows this, and only of others.</summary>
    internal bool HasConfiguration { get; init; }

    /// <summary>Whether another voter is fitter to lead, or the member's clock is wrong. Only the leader knows about the clock.</summary>
    internal bool IsLastResort { get; init; }

    internal MemberFitness Fitness { get; init; }

    /// <summary>The member's zone; empty if it has none, or if gossip does not know the member.</summary>
    internal string Zone { get; init; } = "";

    /// <summary>The URL at which the node serves etcd's protocol; empty if it does not.</summary>
    internal string EtcdUrl { get; init; } = "";

    /// <summary>The member's use and limit; null if they are unknown.</summary>
    internal NodeCapacity? Capacity { get; init; }

    /// <summary>Whether the member has other prefixes to evict than this node. Only the leader knows this.</summary>
    internal bool EvictsOtherKeys { get; init; }

    /// <summary>Whether the member has other quotas than this node. Only the leader knows that.</summary>
    internal bool HasOtherQuotas { get; init; }
}

/// <summary>The cluster as one node sees it at one moment. Immutable; replaced as a whole.</summary>
/// <param name="Self">This node's id.</param>
/// <param name="SelfName">This node's name.</param>
/// <param name="Leader">The leader's id, or <see cref="NodeId.None"/>.</param>
/// <param name="Term">The current term.</param>
/// <param name="CommitIndex">The highest index known to be committed.</param>
/// <param name="AppliedIndex">The highest index applied here.</param>
/// <param name="IsReady">
/// Whether a leader is known, and this node has caught up with all entries that had been committed by the time it started.
/// </param>
/// <param name="NotReadyReason">If the node is not ready: the reason, as a sentence.</param>
/// <param name="IsStopping">Whether the node is shutting down.</param>
/// <param name="Members">All members, ordered by name.</param>
public sealed record ClusterView(
    string ClusterName,
    string? ClusterId,
    NodeId Self,
    string SelfName,
    NodeId Leader,
    Term Term,
    long CommitIndex,
    long AppliedIndex,
    bool IsReady,
    string? NotReadyReason,
    bool IsStopping,
    IReadOnlyList<MemberView> Members)
{
    /// <summary>The nodes that have left this cluster and that gossip still remembers.</summary>
    public IReadOnlyList<NodeId> Departed { get; init; } = [];

    /// <summary>
    /// The version that decides which kinds of commands the cluster may write to its Raft log. All members can read the commands of this
    /// version.
    /// </summary>
    public int CommandVersion { get; init; } = CommandVersions.First;

    /// <summary>
    /// The members that prevent the cluster from using a newer version of log commands, because they run an older release or do not answer.
    /// </summary>
    public IReadOnlyList<string> CommandsHeldBackBy { get; init; } = [];

    /// <summary>The health of this view's own Raft group. For the whole cluster, use <see cref="ClusterStatus"/>.</summary>
    internal ClusterHealth Health { get; init; } = ClusterHealth.Empty;

    /// <summary>Why this node neither votes nor serves; null if it is not in quarantine.</summary>
    internal Quarantine? Quarantine { get; init; }

    /// <summary>Why this node serves nothing until the cluster has a higher command version; null if the version suffices.</summary>
    internal string? VersionWait { get; init; }

    /// <summary>Whether this node lacks entries that were committed seconds ago, while the group serves without this node.</summary>
    internal bool IsFarBehind { get; init; }

    /// <summary>Whether broken links keep this node from a space that other nodes can serve.</summary>
    internal bool IsCutOffFromSpace { get; init; }

    /// <summary>Whether keys may be changing without this node hearing of it.</summary>
    internal bool IsCutOff => Leader.IsNone || IsFarBehind || IsCutOffFromSpace;

    /// <summary>The size of each Raft group of the cluster, as far as the leader knows.</summary>
    internal IReadOnlyList<GroupSize> GroupSizes { get; init; } = [];

    /// <summary>
    /// Whether this node is alone in its cluster. While the node is still loading its data, this value is derived from the node's settings.
    /// </summary>
    internal bool IsAlone { get; init; } = Members.Count == 1;

    /// <summary>
    /// The error that tells a client to try another node because this node is still starting. Null if this node is ready, or if there is no
    /// other node. A starting node may need seconds to catch up with the writes that it has missed, whereas another node can serve the
    /// client at once.
    /// </summary>
    internal KevaFailure? StartingFailure => IsReady || IsAlone
        ? null
        : new KevaFailure(KevaError.Joining, $"this node has just started ({NotReadyReason}); nothing was done, ask another node");

    /// <summary>The leader; null if there is none.</summary>
    public MemberView? LeaderMember => Leader.IsNone ? null : FindMember(Leader);

    /// <summary>The members that would prevent the cluster from using this command version, if a user asked for it now.</summary>
    internal IReadOnlyList<string> UpgradeBlockers(int version) => CommandVersion >= version
        ? []
        : [.. Members.Where(member => IsMember(member.Id) && member.CommandVersion < version).Select(member => member.Name)];

    /// <summary>Whether the node is in the Raft configuration. A node that only asks to join is not.</summary>
    internal bool IsMember(NodeId id) => FindMember(id) is { Status: not MemberStatus.Joining };

    internal MemberView? FindMember(NodeId id) => Members.FirstOrDefault(member => member.Id == id);
}
