using System.Text.Json.Serialization;

namespace Keva.Api;

/// <summary>The answer to <c>GET /v1/cluster</c>: the cluster as one node sees it.</summary>
/// <param name="Node">The name of the answering node.</param>
/// <param name="UpgradeWaitsFor">The members that hold back a higher command version.</param>
/// <param name="NodeId">The id in the answering node's working directory.</param>
/// <param name="FullVoters">The voters of any group that have reached their limit on data.</param>
/// <param name="FullQuotas">The prefixes that have reached their quota on the answering node; null if there are none.</param>
internal sealed record ClusterModel(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Cluster,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Leader,
    long Term,
    long CommitIndex,
    long AppliedIndex,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? ClusterId,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Node,
    bool Ready,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? NotReadyReason,
    int CommandVersion,
    IReadOnlyList<string> UpgradeWaitsFor,
    IReadOnlyList<ClusterMemberModel> Members,
    HealthModel Health,
    string NodeId,
    IReadOnlyList<string> FullVoters,
    IReadOnlyList<string>? FullQuotas = null)
{
    /// <summary>How much of each member's used bytes is reserved for versions of keys; null if nothing is.</summary>
    public long? ReservedBytes { get; init; }

    public ClusterMemberModel? Find(string? name) => Members.FirstOrDefault(member => member.Name == name);

    /// <summary>Whether the answering node is the member. Another node may have got the member's address, or its name.</summary>
    public bool IsFrom(ClusterMemberModel member) => Node == member.Name && NodeId == member.Id;
}

/// <summary>The answer to <c>GET /v1/cluster/ids</c>.</summary>
/// <param name="FormerIds">The ids that the cluster had before its repairs, oldest first.</param>
internal sealed record ClusterIdsModel(string ClusterId, IReadOnlyList<string> FormerIds);

/// <summary>A member of the cluster. A value is null if the answering node does not know it.</summary>
/// <param name="Akka">The member's status in Akka.Cluster; null if the member is not part of the Akka cluster.</param>
/// <param name="Tls">The member's TLS mode: off, accept, send or required.</param>
/// <param name="Standing">Says that the member serves requests, or gives the reason why it does not, such as <c>disk_full</c>.</param>
/// <param name="UsedBytes">What the member's data counts towards its limit; null if the member has no limit.</param>
/// <param name="Handicap">Why the member should not lead, such as <c>slow_disk</c>.</param>
/// <param name="SyncMs">With <c>slow_disk</c>: how long a write to the member's disk takes.</param>
internal sealed record ClusterMemberModel(
    string Id,
    string Name,
    string KevaAddress,
    string HttpAddress,
    string Role,
    string Status,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] long? MatchIndex,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] long? AppliedIndex,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? StateHash,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Version,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Akka = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Tls = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Standing = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] long? UsedBytes = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] long? MaxBytes = null,
    string? Handicap = null,
    long? SyncMs = null)
{
    /// <summary>Why the member neither votes nor serves; null if it is not in quarantine.</summary>
    public string? Quarantine { get; init; }

    /// <summary>Why the member no longer votes; null unless the answering node has seen the member lose its vote.</summary>
    public string? LostVote { get; init; }

    [JsonIgnore]
    public bool IsVoter => Role is "leader" or "voter";

    [JsonIgnore]
    public bool IsUp => Status is "up" or "leaving";
}

/// <summary>An event of <c>GET /v1/cluster/events</c>. An event of the kind <c>lost</c> has only its sentence.</summary>
internal sealed record ClusterEventModel(
    long? Id,
    [property: JsonConverter(typeof(EventTimeConverter))] DateTimeOffset? Time,
    string? Event,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Member,
    long? Term,
    string? Sentence);

/// <summary>What a node writes for an event of the kind <c>lost</c>.</summary>
internal sealed record LostEventsModel(string Sentence);

/// <summary>The body of <c>POST /v1/cluster/leave</c>, <c>remove</c>, <c>down</c>, <c>transfer</c> and <c>step-down</c>.</summary>
internal sealed record MemberChangeRequest(
    string? Member,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Force = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool AbandonSpaces = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Cancel = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Drain = false);

/// <summary>The answer to a <see cref="MemberChangeRequest"/>.</summary>
/// <param name="SpacesAtStake">The spaces that needed a removed member; null if there are none.</param>
internal sealed record MemberChangeModel(bool Done, IReadOnlyList<string>? SpacesAtStake);

/// <summary>The body of <c>POST /v1/cluster/join</c>.</summary>
internal sealed record JoinRequest(string Address);

/// <summary>The answer to a <see cref="JoinRequest"/>.</summary>
internal sealed record JoinModel(int Contacted);

/// <summary>The answer to <c>POST /v1/cluster/upgrade</c>.</summary>
internal sealed record UpgradeModel(int CommandVersion);

/// <summary>The answer to <c>POST /v1/cluster/stop-permit</c>.</summary>
/// <param name="Reason">Why the node may stop, or must wait.</param>
/// <param name="Holder">The other member that has the permit; null if there is none.</param>
internal sealed record StopPermitModel(bool Granted, string Reason, string? Holder = null);
