using System.Text.Json.Serialization;

namespace Keva.Api;

/// <summary>The health of the cluster, or of one space.</summary>
/// <param name="JudgedBy">The leader that has determined the health; null if the answering node had to estimate the health itself.</param>
/// <param name="Survives">How many more failures the cluster or the space survives.</param>
/// <param name="HasQuorum">Null if the answering node does not know.</param>
/// <param name="MayStop">The members that can be stopped, one at a time, without interrupting writes.</param>
/// <param name="BrokenLinks">Pairs of members that cannot reach each other.</param>
/// <param name="Spaces">Null for a space, and for a cluster without spaces.</param>
/// <param name="CertificateUnusable">True if the answering node has an unusable certificate; otherwise null.</param>
/// <param name="ToDoKinds">For each item of <paramref name="ToDo"/>: step, warning or remark. Null for a space.</param>
/// <param name="Advice"><paramref name="ToDo"/> as single sentences. Null for a space.</param>
internal sealed record HealthModel(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? JudgedBy,
    int Voters,
    int Serving,
    int Needed,
    int Survives,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] bool? HasQuorum,
    IReadOnlyList<string> MayStop,
    IReadOnlyList<IReadOnlyList<string>> BrokenLinks,
    string Sentence,
    IReadOnlyList<string> Problems,
    IReadOnlyList<string> ToDo,
    SpaceSummary? Spaces = null,
    bool? CertificateUnusable = null,
    IReadOnlyList<string>? ToDoKinds = null,
    IReadOnlyList<AdviceModel>? Advice = null);

/// <summary>One sentence of advice, and the command that follows it, if any.</summary>
internal sealed record AdviceModel(string Kind, string Text, string? Command);

/// <summary>The answer to <c>GET /health/live</c> and <c>GET /health/ready</c>.</summary>
internal sealed record ProbeModel(string Status);

/// <summary>The answer to <c>GET /v1/warnings</c>.</summary>
/// <param name="Backup">Null if the node writes no backups by itself.</param>
internal sealed record WarningsModel(string Node, IReadOnlyList<WarningModel> Warnings, BackupStatusModel? Backup = null);

/// <summary>The state of a node's scheduled backups.</summary>
/// <param name="File">The name of the node's newest complete backup; null if the node knows none.</param>
/// <param name="AgeSeconds">The age of that backup.</param>
/// <param name="Problem">Why backups fail or are late; null if all is well.</param>
/// <param name="Changes">Null without <c>backup.changes</c>.</param>
/// <param name="SharesDisk">Whether the directory is on the file system of the node's data.</param>
/// <param name="Followers">The followers of the whole cluster.</param>
internal sealed record BackupStatusModel(
    string Directory,
    long IntervalSeconds,
    string? File,
    long? AgeSeconds,
    string? Problem,
    ChangeStatusModel? Changes = null,
    bool SharesDisk = false,
    IReadOnlyList<FollowerModel>? Followers = null);

/// <summary>The state of the changes that a node writes into its backup directory.</summary>
/// <param name="AgeSeconds">How long ago the files last had every write; null if they never had since the node's start.</param>
/// <param name="ReachSeconds">The age of the oldest moment that can be restored from changes; null if there is none.</param>
/// <param name="Problem">Why the changes have stopped; null if they have not.</param>
/// <param name="UnbrokenSeconds">How far back the moments reach without a gap; null if the node saves no changes now.</param>
internal sealed record ChangeStatusModel(long? AgeSeconds, long? ReachSeconds, string? Problem, long? UnbrokenSeconds = null);

/// <summary>A problem that a node has noticed.</summary>
/// <param name="Since">In UTC.</param>
internal sealed record WarningModel(
    string Code,
    DateTime? Since,
    string Text,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Hint,
    IReadOnlyList<DetourModel>? Detours = null);

/// <summary>A node reaches the member <paramref name="Peer"/> through the member <paramref name="Relay"/>.</summary>
internal sealed record DetourModel(string Peer, string Relay);
