using System.Text.Json.Serialization;
using Keva.Node.Contracts.Health;

namespace Keva.Cli.Commands.Cluster;

// The response bodies in which a node describes its cluster.

/// <summary>The answer of <c>GET /v1/cluster</c>.</summary>
/// <param name="Node">The name of the answering node; null if the node has an older release.</param>
internal sealed record ClusterModel(
    string? Cluster,
    string? ClusterId,
    string? Node,
    string? Leader,
    long Term,
    long CommitIndex,
    long? AppliedIndex,
    bool? Ready,
    string? NotReadyReason,
    IReadOnlyList<ClusterMember> Members)
{
    /// <summary>
    /// The members that must be upgraded before the cluster can use newer types of Raft log entries; null if the answering node has an
    /// older release.
    /// </summary>
    public IReadOnlyList<string>? UpgradeWaitsFor { get; init; }

    /// <summary>The health of the cluster; null if the node has an older release.</summary>
    public HealthModel? Health { get; init; }

    public ClusterMember? Find(string? name) => Members.FirstOrDefault(member => member.Name == name);
}

internal sealed record ClusterMember(
    string Id,
    string Name,
    string KevaAddress,
    string HttpAddress,
    string Role,
    string Status,
    long? MatchIndex,
    long? AppliedIndex,
    string? StateHash,
    string? Version)
{
    /// <summary>The member's status in Akka.Cluster; null if the member is not part of the Akka cluster.</summary>
    public string? Akka { get; init; }

    /// <summary>
    /// The member's TLS mode. A cluster changes from plain connections to TLS through the modes off, accept, send and required. Null if the
    /// answering node does not know, or has an older release.
    /// </summary>
    public string? Tls { get; init; }

    /// <summary>
    /// A code that says whether the member serves requests. If the member does not, the code is the reason, such as <c>disk_full</c>. Null
    /// if the answering node has an older release.
    /// </summary>
    public string? Standing { get; init; }

    /// <summary>What the member's data counts towards its limit; null if that is unknown, or if the member has no limit.</summary>
    public long? UsedBytes { get; init; }

    /// <summary>The member's limit on data.</summary>
    public long? MaxBytes { get; init; }

    [JsonIgnore]
    public bool IsVoter => Role is "leader" or "voter";

    [JsonIgnore]
    public bool IsUp => Status is "up" or "leaving";

    /// <summary>
    /// The member's reachability, worded as in Petabridge.Cmd, the command-line tool for Akka.NET. Empty if the member is reachable.
    /// </summary>
    public string Reachability => Status == "failed" ? "unreachable" : "";
}

/// <summary>The health of a cluster.</summary>
/// <param name="JudgedBy">The leader that has determined the health; null if the answering node had to estimate the health itself.</param>
/// <param name="BrokenLinks">Pairs of members that cannot reach each other.</param>
internal sealed record HealthModel(string? JudgedBy, IReadOnlyList<IReadOnlyList<string>> BrokenLinks)
{
    /// <summary>The health of all spaces; null if there are none, or if the node has an older release.</summary>
    public SpaceSummary? Spaces { get; init; }
}

/// <summary>A problem that a node has noticed.</summary>
internal sealed record WarningModel(string Code, string? Since, string Text, string? Hint);

/// <summary>The answer of <c>GET /v1/warnings</c>.</summary>
internal sealed record WarningsModel(string? Node, IReadOnlyList<WarningModel> Warnings);

/// <summary>An event of <c>GET /v1/cluster/events</c>.</summary>
internal sealed record ClusterEventModel(long? Id, string? Time, string? Member, long? Term, string? Sentence);

/// <summary>The answer of <c>POST /v1/cluster/join</c>.</summary>
internal sealed record JoinModel(int Contacted);
