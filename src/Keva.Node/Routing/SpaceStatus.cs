using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft;

namespace Keva.Node.Routing;

/// <summary>Asks a member of a space for the status of the space. The answer is a <see cref="SpaceStatus"/>.</summary>
internal sealed record AskSpaceStatus
{
    public static readonly AskSpaceStatus Instance = new();
}

/// <summary>Asks one node whether it has a replica of the space, and how new it is. The answer is a <see cref="SpaceStatus"/>.</summary>
internal sealed record DescribeReplica
{
    public static readonly DescribeReplica Instance = new();
}

/// <summary>The status of a space, as one of its members sees it.</summary>
/// <param name="Error">Why the status is unknown; null if it is known.</param>
/// <param name="Leader">The name of the member that leads the space's group; null if there is none.</param>
/// <param name="Keys">How many keys the space has.</param>
/// <param name="Bytes">The size of the space's keys and values in bytes.</param>
/// <param name="Health">The health of the members.</param>
internal sealed record SpaceStatus(KevaFailure? Error, string? Leader, long Keys, long Bytes, ClusterHealth Health)
{
    public static SpaceStatus Unknown(KevaFailure error) => new(error, null, 0, 0, ClusterHealth.Empty);

    /// <summary>
    /// Only in the answer to <see cref="DescribeReplica"/>: the last entry of the replica's log; null if there is no replica.
    /// </summary>
    public EntryId? LastEntry { get; init; }

    /// <summary>Only without a <see cref="LastEntry"/>: the node votes for no candidate whose log ends before this entry.</summary>
    public EntryId VotesFrom { get; init; }

    /// <summary>Only with a <see cref="LastEntry"/>.</summary>
    public ReplicaContent? Content { get; init; }

    /// <summary>Only with a <see cref="LastEntry"/>: no write after this time has reached the replica. Null if that is not known.</summary>
    public DateTimeOffset? NewestAt { get; init; }

    /// <summary>
    /// The status as the replica on this node sees it; null while the replica catches up, because its size is wrong then.
    /// </summary>
    public static SpaceStatus? Of(ClusterViewHolder views, StoreStatistics statistics) =>
        views.WasReady || views.Current.Leader.IsNone ? Of(views.Current, statistics) : null;

    public static SpaceStatus Of(ClusterView view, StoreStatistics statistics) =>
        new(null, view.LeaderMember?.Name, statistics.Keys, statistics.Bytes, view.Health);
}
