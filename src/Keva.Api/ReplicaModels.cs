namespace Keva.Api;

/// <summary>The answer to <c>GET /v1/replicas</c>: what one node has of each Raft group. It needs no leader.</summary>
/// <param name="Members">The members that the node knows, and the nodes that ask to join.</param>
/// <param name="Groups">Group 0 under the empty name, and then the spaces and parts in the node's table.</param>
/// <param name="RecoveredFrom">The last entry of the survivor from which the cluster was recovered; null if it never was.</param>
/// <param name="FormerMembers">The nodes that have replicas of spaces or parts, but are no longer members of the cluster.</param>
/// <param name="FormerClusterIds">The ids that the cluster had before its recoveries.</param>
/// <param name="Quarantine">Why the node is in quarantine; null if it is not.</param>
internal sealed record ReplicasModel(
    string Node,
    string NodeId,
    string? ClusterId,
    IReadOnlyList<KnownMemberModel> Members,
    IReadOnlyList<StoredGroupModel> Groups,
    LogEntryModel? RecoveredFrom = null,
    IReadOnlyList<KnownMemberModel>? FormerMembers = null,
    IReadOnlyList<string>? FormerClusterIds = null,
    string? Quarantine = null);

/// <param name="Joining">Whether the node only asks to join.</param>
/// <param name="Silent">Whether the member does not answer.</param>
internal sealed record KnownMemberModel(
    string Id, string Name, string KevaAddress, string HttpAddress, string? Tls = null, bool Joining = false, bool Silent = false);

/// <param name="Group">The number of the Raft group.</param>
/// <param name="Refill"><see cref="Waits"/> or <see cref="IsRebuilt"/> if the group does not have its keys yet.</param>
/// <param name="Replica">Null if the node has no data of the group.</param>
internal sealed record StoredGroupModel(string Name, uint Group, string? Refill, ReplicaModel? Replica)
{
    public const string Waits = "waits";
    public const string IsRebuilt = "rebuilding";
}

/// <param name="Last">The last entry of the replica's log.</param>
/// <param name="Voters">The ids of the voters. While the voters change, there are two such sets.</param>
/// <param name="Keys">Null if the node does not know the number.</param>
/// <param name="Revision">Only for group 0.</param>
/// <param name="NewestAt">No later write has reached the replica; null if that is not known.</param>
/// <param name="Layout">The replica's record of the layout, in the format of the log.</param>
internal sealed record ReplicaModel(
    LogEntryModel Last,
    IReadOnlyList<IReadOnlyList<string>> Voters,
    string? Leader,
    long? Keys,
    long? Revision,
    DateTimeOffset? NewestAt,
    byte[]? Layout);

/// <summary>An entry of a Raft log. Of two logs, the one whose last entry is greater is more up to date.</summary>
internal sealed record LogEntryModel(long Term, long Index)
{
    public static LogEntryModel Max(LogEntryModel one, LogEntryModel other) => other.IsAfter(one) ? other : one;

    public bool IsAfter(LogEntryModel other) => Term > other.Term || (Term == other.Term && Index > other.Index);
}
