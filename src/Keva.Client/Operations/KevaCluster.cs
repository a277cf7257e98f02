using System.Text.Json.Serialization;

namespace Keva.Client.Operations;

/// <summary>The cluster, as the answering node sees it.</summary>
/// <param name="Name">The name of the cluster.</param>
/// <param name="Node">The name of the answering node.</param>
/// <param name="Term">The Raft term. It grows with each election.</param>
/// <param name="Members">The members, including non-voting members.</param>
public sealed record KevaCluster(
    [property: JsonPropertyName("cluster")] string Name, string Node, long Term, IReadOnlyList<KevaMember> Members)
{
    /// <summary>The unique id of the cluster; null if the node does not know it.</summary>
    public string? ClusterId { get; init; }

    /// <summary>The name of the leader; null if the node does not know one.</summary>
    public string? Leader { get; init; }

    /// <summary>The index of the last log entry that a majority of the voters is known to have on disk.</summary>
    public long CommitIndex { get; init; }

    /// <summary>The index of the last log entry that the node has applied.</summary>
    public long AppliedIndex { get; init; }

    /// <summary>Whether the node is ready to answer requests.</summary>
    [JsonPropertyName("ready")]
    public bool IsReady { get; init; }

    /// <summary>Why the node is not ready.</summary>
    public string? NotReadyReason { get; init; }

    /// <summary>The members that run an older release. Some new features do not work until these members are upgraded.</summary>
    public IReadOnlyList<string> UpgradeWaitsFor { get; init; } = [];
}

/// <summary>A member of the cluster.</summary>
/// <param name="Id">The unique id of the member. If a new member reuses the name of a former member, it gets another id.</param>
/// <param name="Name">The name of the member.</param>
/// <param name="Role"><c>leader</c>, <c>voter</c> or <c>learner</c>.</param>
/// <param name="Status"><c>up</c>, <c>failed</c>, <c>joining</c>, <c>leaving</c> or <c>left</c>.</param>
public sealed record KevaMember(string Id, string Name, string Role, string Status)
{
    /// <summary>The address at which the other members reach this member, <c>host:port</c>.</summary>
    public string KevaAddress { get; init; } = "";

    /// <summary>The address for clients, <c>host:port</c>.</summary>
    public string HttpAddress { get; init; } = "";

    /// <summary>
    /// The member's TLS mode: <c>off</c>, <c>accept</c>, <c>send</c> or <c>required</c>. With <c>accept</c> and <c>send</c>, clients can
    /// connect with or without TLS. Null if the answering node does not know.
    /// </summary>
    public string? Tls { get; init; }

    /// <summary>
    /// The index of the last log entry that the leader has replicated to the member; null if the answering node does not know.
    /// </summary>
    public long? MatchIndex { get; init; }

    /// <summary>The index of the last log entry that the member has applied; null if the answering node does not know.</summary>
    public long? AppliedIndex { get; init; }

    /// <summary>The member's release; null if the answering node does not know.</summary>
    public string? Version { get; init; }
}
