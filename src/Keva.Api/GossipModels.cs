using System.Text;
using System.Text.Json.Serialization;

namespace Keva.Api;

/// <summary>The answer to <c>GET /v1/members</c>.</summary>
internal sealed record GossipMembersModel(string Node, IReadOnlyList<GossipMemberModel> Members);

/// <summary>A member, in the format of HashiCorp's <c>serf members</c>.</summary>
internal sealed record GossipMemberModel(
    string Name, string Addr, int Port, IReadOnlyDictionary<string, string> Tags, string Status, ProtocolModel Protocol)
{
    [JsonIgnore]
    public bool IsAlive => Status == "alive";
}

/// <summary>The versions of Serf's protocol that a member speaks.</summary>
internal sealed record ProtocolModel(int Max, int Min, int Version);

/// <summary>The answer to <c>GET /v1/rtt</c>.</summary>
internal sealed record RoundTripModel(string From, string To, double RttMs);

/// <summary>The body of <c>POST /v1/members/force-leave</c>.</summary>
internal sealed record ForceLeaveRequest(string Name, bool Prune);

/// <summary>The body of <c>POST /v1/event</c>.</summary>
internal sealed record UserEventRequest(string Name, string Payload, bool Coalesce);

/// <summary>The body of <c>POST /v1/keys</c>.</summary>
internal sealed record KeyringRequest(string Operation, string? Key);

/// <summary>The answer to a <see cref="KeyringRequest"/>. Only the answer to <c>list</c> has keys, each with its number of nodes.</summary>
internal sealed record KeyringModel(
    int Nodes,
    int Answers,
    IReadOnlyDictionary<string, string> Failures,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyDictionary<string, int>? Keys,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyDictionary<string, int>? PrimaryKeys);

/// <summary>The body of <c>POST /v1/query</c>.</summary>
internal sealed record QueryRequest(
    string Name,
    string? Payload = null,
    IReadOnlyList<string>? Nodes = null,
    IReadOnlyDictionary<string, string>? Tags = null,
    int? TimeoutMs = null,
    int Relay = 0,
    bool NoAck = false);

/// <summary>A line of the answer to a <see cref="QueryRequest"/>.</summary>
/// <param name="Type"><c>ack</c>, <c>response</c> or <c>done</c>.</param>
/// <param name="Payload64">Replaces <paramref name="Payload"/> if the payload is not valid UTF-8.</param>
internal sealed record QueryLine(
    string Type, string? From = null, string? Payload = null, byte[]? Payload64 = null, int? Acks = null, int? Responses = null)
{
    /// <summary>The payload as text. If its bytes are not text, the invalid bytes are replaced.</summary>
    [JsonIgnore]
    public string Text => Payload ?? Encoding.UTF8.GetString(Payload64 ?? []);
}

/// <summary>A line of <c>GET /v1/monitor</c>. The event determines which properties the line has.</summary>
/// <param name="Ltime">The Lamport time of a user event or a query.</param>
/// <param name="Count">The number of events that the client has missed.</param>
internal sealed record MonitorLine(
    string Event,
    GossipMemberModel? Member = null,
    ulong? Ltime = null,
    uint? Id = null,
    string? Name = null,
    string? Payload = null,
    byte[]? Payload64 = null,
    bool? Coalesce = null,
    string? From = null,
    long? Count = null);
