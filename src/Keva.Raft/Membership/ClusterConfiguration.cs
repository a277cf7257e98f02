using System.Collections.Immutable;

namespace Keva.Raft.Membership;

/// <summary>
/// A member in the configuration. The addresses have the form <c>host:port</c>. They are only the last known addresses; a member is
/// identified by its id.
/// </summary>
internal sealed record RaftMember(NodeId Id, string Name, string PeerAddress, string HttpAddress);

/// <summary>
/// Says which members vote and which ones are non-voting learners (dissertation chapter 4). During joint consensus (§4.3),
/// <see cref="OutgoingVoters"/> contains the voters of the old configuration. A configuration is immutable. Its members are sorted by id.
/// </summary>
internal sealed class ClusterConfiguration : IEquatable<ClusterConfiguration>
{
    /// <summary>
    /// The oldest format version of the commands in the log. A new cluster uses this version unless all founding nodes can read a later
    /// version.
    /// </summary>
    public const int FirstCommandVersion = 1;

    public static readonly ClusterConfiguration Empty = new([], [], [], [], ActorCluster.None, FirstCommandVersion);

    private ClusterConfiguration(
        ImmutableArray<RaftMember> members,
        ImmutableArray<NodeId> voters,
        ImmutableArray<NodeId> outgoingVoters,
        ImmutableArray<NodeId> learners,
        ActorCluster actors,
        int commandVersion)
    {
        Members = members;
        Voters = voters;
        OutgoingVoters = outgoingVoters;
        Learners = learners;
        Actors = actors;
        CommandVersion = commandVersion;
    }

    /// <summary>All members, voters and learners, in ascending order of their ids.</summary>
    public ImmutableArray<RaftMember> Members { get; }

    /// <summary>The voters of this configuration, ascending. In a joint configuration, these are the new voters.</summary>
    public ImmutableArray<NodeId> Voters { get; }

    /// <summary>During joint consensus, the voters of the old configuration; otherwise empty.</summary>
    public ImmutableArray<NodeId> OutgoingVoters { get; }

    /// <summary>The members that receive the log but never count in a quorum (§4.2.1), ascending.</summary>
    public ImmutableArray<NodeId> Learners { get; }

    /// <summary>Records which process founded the Akka cluster, and which processes were removed from it.</summary>
    public ActorCluster Actors { get; }

    /// <summary>
    /// The highest version of state machine commands that the log may contain. All members can read commands of this version, and a node
    /// that cannot read them is not admitted. The version never decreases.
    /// </summary>
    public int CommandVersion { get; }

    public bool IsJoint => OutgoingVoters.Length > 0;

    /// <exception cref="ArgumentException">An id is zero or occurs twice, or a voter or learner is not among the members.</exception>
    public static ClusterConfiguration Create(
        IEnumerable<RaftMember> members,
        IEnumerable<NodeId> voters,
        IEnumerable<NodeId>? outgoingVoters = null,
        IEnumerable<NodeId>? learners = null,
        ActorCluster? actors = null,
        int commandVersion = FirstCommandVersion)
    {
        var sortedMembers = members.OrderBy(member => member.Id).ToImmutableArray();
        var configuration = new ClusterConfiguration(
            sortedMembers,
            [.. voters.Order()],
            outgoingVoters is null ? [] : [.. outgoingVoters.Order()],
            learners is null ? [] : [.. learners.Order()],
            actors ?? ActorCluster.None,
            commandVersion);
        configuration.Validate();
        return configuration;
    }

    /// <summary>Returns the configuration in which all <paramref name="members"/> vote.</summary>
    /// <param name="members">All members.</param>
    /// <param name="commandVersion">The version of the commands that all members can read.</param>
    public static ClusterConfiguration OfVoters(IEnumerable<RaftMember> members, int commandVersion = FirstCommandVersion)
    {
        var all = members.ToArray();
        return Create(all, all.Select(member => member.Id), commandVersion: commandVersion);
    }

    /// <summary>
    /// Returns the joint configuration that combines this configuration with <paramref name="old"/>. Each decision then needs a majority in
    /// both configurations (§4.3).
    /// </summary>
    public ClusterConfiguration JointlyWith(ClusterConfiguration old)
    {
        // Removed voters remain members until the change is complete. Removed learners are dropped at once.
        var removed = old.Members.Where(member => old.Voters.Contains(member.Id) && Find(member.Id) is null);

        // A demoted voter becomes a learner only when the change is complete.
        return Create(Members.Concat(removed), Voters, old.Voters, Learners.Except(old.Voters), Actors, CommandVersion);
    }

    /// <summary>
    /// Ends joint consensus: returns the new configuration without the old one. Old voters that are neither voters nor learners in the new
    /// configuration are removed.
    /// </summary>
    public ClusterConfiguration WithoutOutgoing() =>
        Create(
            Members.Where(member => Voters.Contains(member.Id) || Learners.Contains(member.Id)),
            Voters,
            learners: Learners,
            actors: Actors,
            commandVersion: CommandVersion);

    /// <summary>
    /// Ends joint consensus, and keeps the old voters as learners. An old voter is removed only if another member has taken its name.
    /// </summary>
    internal ClusterConfiguration WithOutgoingAsLearners()
    {
        var staying = WithoutOutgoing().Members;
        var demoted = Members.Where(member => staying.All(other => other.Name != member.Name)).ToArray();
        return Create(
            staying.Concat(demoted),
            Voters,
            learners: Learners.Concat(demoted.Select(member => member.Id)),
            actors: Actors,
            commandVersion: CommandVersion);
    }

    public RaftMember? Find(NodeId id)
    {
        var low = 0;
        var high = Members.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Members[middle].Id.CompareTo(id) < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low < Members.Length && Members[low].Id == id ? Members[low] : null;
    }

    public bool IsVoter(NodeId id) => Has(Voters, id) || Has(OutgoingVoters, id);

    /// <summary>
    /// Uses binary search, because a configuration from another server may list tens of thousands of members.
    /// </summary>
    internal static bool Has(ImmutableArray<NodeId> role, NodeId id) => role.BinarySearch(id) >= 0;

    public bool Equals(ClusterConfiguration? other) =>
        other is not null
        && Members.SequenceEqual(other.Members)
        && Voters.SequenceEqual(other.Voters)
        && OutgoingVoters.SequenceEqual(other.OutgoingVoters)
        && Learners.SequenceEqual(other.Learners)
        && Actors.Equals(other.Actors)
        && CommandVersion == other.CommandVersion;

    public override bool Equals(object? obj) => Equals(obj as ClusterConfiguration);

    public override int GetHashCode() => Members.Length * 31 + Voters.Length;

    private void Validate()
    {
        for (var i = 0; i < Members.Length; i++)
        {
            Require(!Members[i].Id.IsNone, "a member has no id");
            Require(i == 0 || Members[i - 1].Id != Members[i].Id, "a member is listed twice");
        }

        RequireDistinctMembers(Voters, "voters");
        RequireDistinctMembers(OutgoingVoters, "outgoing voters");
        RequireDistinctMembers(Learners, "learners");
        Require(!Learners.Any(IsVoter), "a learner is a voter, too");
        Require(Members.All(member => IsVoter(member.Id) || Has(Learners, member.Id)), "a member has no role");
        Require(Members.IsEmpty || !Voters.IsEmpty, "there is no voter");
        Require(CommandVersion is >= FirstCommandVersion and <= ushort.MaxValue, "there is no such version of commands");
        Require(Actors.Validate() is null, Actors.Validate() ?? "");
    }

    private void RequireDistinctMembers(ImmutableArray<NodeId> ids, string role)
    {
        for (var i = 0; i < ids.Length; i++)
        {
            Require(Find(ids[i]) is not null, $"one of the {role} is not a member");
            Require(i == 0 || ids[i - 1] != ids[i], $"one of the {role} is listed twice");
        }
    }

    private static void Require(bool condition, string problem)
    {
        if (!condition)
        {
            throw new ArgumentException($"not a valid cluster configuration: {problem}");
        }
    }
}
