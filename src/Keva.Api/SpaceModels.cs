using System.Text.Json.Serialization;

namespace Keva.Api;

/// <summary>The answer to <c>GET /v1/spaces</c>.</summary>
/// <param name="Hidden">The number of spaces that the token may not see.</param>
internal sealed record SpacesModel(
    IReadOnlyList<SpaceModel> Spaces,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Hidden);

/// <summary>A space, or a part of the spread keys.</summary>
/// <param name="Leader">Null if no member of the space has answered.</param>
/// <param name="Keys">Null if the size is unknown, or if the token may not see the size.</param>
/// <param name="Removed">The members that are no longer in the cluster; null if there are none.</param>
/// <param name="MovingTo">The members after the current move; null if no replica is moving.</param>
internal sealed record SpaceModel(
    string Prefix,
    ReportedLeader? Leader,
    long? Keys,
    long? Bytes,
    IReadOnlyList<string> Members,
    IReadOnlyList<string>? Removed,
    IReadOnlyList<string>? MovingTo,
    [property: JsonPropertyName("ending"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool IsEnding,
    [property: JsonPropertyName("lost"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool IsLost,
    [property: JsonPropertyName("restoring"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool IsRestoring,
    HealthModel Health);

/// <summary>The body of <c>POST /v1/spaces/{prefix}</c>. It asks for exactly one change.</summary>
internal sealed record SpaceChangeRequest(
    ReplicaMoveRequest? Move = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool CancelMove = false,
    RebuildRequest? Rebuild = null);

/// <summary>Moves a replica from one member to another.</summary>
internal sealed record ReplicaMoveRequest(string From, string To);

/// <summary>Rebuilds a space that has lost its majority.</summary>
/// <param name="NodesAreStopped">Whether the operator confirms that the removed nodes are stopped. If not, nothing changes.</param>
/// <param name="Empty">Whether the space may begin without keys if no replica is left.</param>
internal sealed record RebuildRequest(
    bool NodesAreStopped,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Empty);

/// <summary>What is left of a space that has lost its majority.</summary>
/// <param name="Rebuilt">Whether the node has begun to rebuild the space.</param>
/// <param name="From">The node with the best replica; null if none is left.</param>
/// <param name="Removed">The members of the space that are no longer in the cluster.</param>
/// <param name="Replicas">The surviving replicas, the best one first.</param>
/// <param name="MayBeLost">The risks of the rebuild, as sentences.</param>
/// <param name="Prefixes">The prefixes under which the group has keys.</param>
internal sealed record RebuildModel(
    string Prefix,
    bool Rebuilt,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? From,
    IReadOnlyList<string> Removed,
    IReadOnlyList<SurvivorModel> Replicas,
    IReadOnlyList<string> MayBeLost,
    IReadOnlyList<string> Prefixes);

/// <summary>A surviving replica, with the last entry of its log.</summary>
/// <param name="Keys">Null if the replica has not reported its size.</param>
/// <param name="NewestAt">No write after this time has reached the replica; null if that is not known.</param>
internal sealed record SurvivorModel(string Node, long LastTerm, long LastIndex, long? Keys = null, DateTimeOffset? NewestAt = null);

/// <summary>The answer to <c>PUT /v1/restore?missing=true</c>.</summary>
/// <param name="Restored">How many keys of the backup did not exist, and were written.</param>
/// <param name="Existing">How many keys of the backup existed, and were left alone.</param>
internal sealed record MissingKeysModel(long Restored, long Existing);
