using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Health;

/// <summary>The health of a space, which is a key prefix with a Raft group of its own.</summary>
/// <param name="Prefix">The prefix of the space's keys.</param>
/// <param name="Group">The number of the space's Raft group.</param>
/// <param name="Replicas">The members of that group. A member that is no longer in the cluster counts as silent.</param>
internal sealed record SpaceHealth(string Prefix, uint Group, ClusterHealth Replicas)
{
    /// <summary>
    /// The voters that the group should have, if they differ from <see cref="Replicas"/>. The group may change to these voters at any
    /// moment, so an action is safe only if it is safe for both.
    /// </summary>
    public ClusterHealth? Planned { get; init; }

    /// <summary>Each set of voters that the group has or may get; null if the table of spaces does not record these sets.</summary>
    public IReadOnlyList<ClusterHealth>? Possible { get; init; }

    /// <summary>
    /// The voters before a move that a replica reports as done, and the table does not. A crash may still bring them back. Null if
    /// <see cref="Possible"/> covers them.
    /// </summary>
    public ClusterHealth? Former { get; init; }

    /// <summary>The voters that were removed from the cluster, or whose node has lost its data and joined again.</summary>
    public IReadOnlyList<MemberHealth> Removed { get; init; } = [];

    /// <summary>How many replicas the space should have in a cluster of the present size.</summary>
    public int WantedReplicas { get; init; }

    /// <summary>Whether the space waits for its keys from a backup or from a surviving replica, and serves nothing until then.</summary>
    public bool IsRestoring { get; init; }

    /// <summary>
    /// Whether <see cref="Replicas"/> was reported before the space's latest order, so that its members may have changed.
    /// </summary>
    public bool IsOutdated { get; init; }

    /// <summary>
    /// Whether <see cref="Replicas"/> may lack a voter: no leader has reported them, and the table of spaces does not confirm them.
    /// </summary>
    public bool HasUnknownVoters { get; init; }

    /// <summary>The main Raft group, which knows whether a node runs. A replica may still count as silent after a restart.</summary>
    public required ClusterHealth Nodes { get; init; }

    public string? Leader { get; init; }

    /// <summary>The number of keys; null unless a replica is known to be up to date.</summary>
    public long? Keys { get; init; }

    /// <summary>The size of the keys and values; null unless a replica is known to be up to date.</summary>
    public long? Bytes { get; init; }

    /// <summary>Whether the space accepts writes; null if that is not known.</summary>
    public bool? HasMajority => IsRestoring ? false : Replicas.HasMajority;

    /// <summary>Whether so many voters were removed from the cluster that the others can never be a majority.</summary>
    public bool IsLost => !IsRestoring && !Replicas.CanHaveMajorityWithout([.. Removed.Select(member => member.Id)]);

    /// <summary>Whether the space has all its replicas, and all of them serve.</summary>
    public bool IsHealthy => HasMajority == true && Replicas.Voters >= WantedReplicas && Replicas.BrokenLinks.Count == 0
        && Voters.All(member => member.Standing == MemberStanding.Serves);

    /// <inheritdoc cref="ClusterHealth.Spare"/>
    public int Spare => IsRestoring ? -1 : Math.Min(Replicas.Spare, Math.Max(0, Planned?.Spare ?? int.MaxValue));

    /// <summary>All nodes that vote in the space, or that are about to.</summary>
    public IEnumerable<MemberHealth> Holders =>
        (Possible?.SelectMany(voters => voters.Members) ?? Voters.Concat(Planned?.Members ?? [])).DistinctBy(member => member.Id);

    /// <summary>The nodes that may be running, and that an operator must not stop.</summary>
    public IEnumerable<MemberHealth> Needed =>
        Holders.Where(member => (member.Standing != MemberStanding.Silent || IsRunning(member.Id)) && !CanSpare(member.Id));

    /// <summary>The voters that are still members of the cluster, but do not answer.</summary>
    public IEnumerable<MemberHealth> Missing => Voters.Where(member => member.Standing == MemberStanding.Silent).Except(Removed);

    private IEnumerable<MemberHealth> Voters => Replicas.Members.Where(member => member.IsVoter);

    public bool IsOn(NodeId node) => Holders.Any(member => member.Id == node);

    /// <summary>Whether the node may stop beside the nodes that are stopping already.</summary>
    public bool CanSpare(NodeId node) => !Needs(node, Nodes.Stopping);

    /// <summary>Whether the node may have a replica, and the space is not known to accept writes without that replica.</summary>
    /// <param name="node">The node.</param>
    /// <param name="leaving">Other nodes that may be gone at any moment.</param>
    public bool Needs(NodeId node, params IEnumerable<NodeId> leaving)
    {
        NodeId[] gone = [node, .. leaving];
        var survives = Replicas.SurvivesWithout(gone) && Planned?.SurvivesWithout(gone) != false
            && Former?.SurvivesWithout(gone) != false && (Possible ?? []).All(voters => voters.SurvivesWithout(gone));
        return HasUnknownVoters || (IsOn(node) && !survives);
    }

    private bool IsRunning(NodeId node) => Nodes.Members.Any(member => member.Id == node && member.Standing != MemberStanding.Silent);
}
