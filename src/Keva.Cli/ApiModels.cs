using System.Text.Json.Serialization;

namespace Keva.Cli;

// The bodies of requests to a node, and of its short answers. Older nodes refuse a property that they do not know.

internal sealed record MemberChangeRequest(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Member,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Force = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool AbandonSpaces = false);

internal sealed record RemovalModel(IReadOnlyList<string>? SpacesAtStake);

internal sealed record JoinRequest(string Address);

internal sealed record UpgradeModel(int CommandVersion);

internal sealed record HealthStatus(string Status);

internal sealed record ActorTree(IReadOnlyList<ActorModel>? Actors, bool More);

internal sealed record ActorModel(string Path, string Type, int Messages);

internal sealed record DeletedKeys(int Deleted, long Revision);

internal sealed record CancelMoveRequest(bool CancelMove);

internal sealed record RebuildRequest(RebuildTerms Rebuild);

internal sealed record RebuildTerms(
    bool NodesAreStopped, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Empty);

internal sealed record NewToken(
    string Name, string[] Allow, string? Ttl, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string[]? Anonymous);

internal sealed record MadeToken(string Name, string Token);

internal sealed record TokenList(IReadOnlyList<ListedToken> Tokens, IReadOnlyList<string>? Anonymous);

internal sealed record ListedToken(string Name, IReadOnlyList<string> Allow, DateTimeOffset Created, string? By, long? Ttl);

internal sealed record AnonymousAccess(IReadOnlyList<string> Anonymous);

internal sealed record ForceLeaveRequest(string Name, bool Prune);

internal sealed record KeyringRequest(string Operation, string? Key);

internal sealed record UserEventRequest(string Name, string Payload, bool Coalesce);

internal sealed record QueryRequest(string Name)
{
    public string Payload { get; init; } = "";

    public IReadOnlyList<string> Nodes { get; init; } = [];

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Tags { get; init; }

    public int? TimeoutMs { get; init; }

    public int Relay { get; init; }

    public bool NoAck { get; init; }
}
