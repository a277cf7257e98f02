using System.Text.Json.Serialization;

namespace Keva.Cli.Commands.Gossip;

// The response bodies of a node's gossip API, and the parts of those responses that --format json prints.

internal sealed record MemberList(IReadOnlyList<MemberModel> Members);

internal sealed record MemberModel(
    string Name, string Addr, int Port, IReadOnlyDictionary<string, string> Tags, string Status, ProtocolModel Protocol)
{
    [JsonIgnore]
    public bool IsAlive => Status == "alive";
}

internal sealed record ProtocolModel(int Max, int Min, int Version);

internal sealed record RoundTripModel(string From, string To, double RttMs);

/// <summary>One line of the answer to a query.</summary>
internal sealed record QueryLine(string Type, string? From, string? Payload, byte[]? Payload64, int Acks, int Responses)
{
    /// <summary>The payload as text. If its bytes are not text, the invalid bytes are replaced.</summary>
    [JsonIgnore]
    public string Text => Payload ?? System.Text.Encoding.UTF8.GetString(Payload64 ?? []);
}

internal sealed record KeysModel(
    int Nodes,
    int Answers,
    IReadOnlyDictionary<string, string> Failures,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyDictionary<string, int>? Keys,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyDictionary<string, int>? PrimaryKeys)
{
    /// <summary>The error message that <c>serf keys</c> would print; null if all nodes reported success.</summary>
    [JsonIgnore]
    public string? Problem =>
        Failures.Count > 0 ? $"{Failures.Count}/{Nodes} nodes reported failure"
        : Answers != Nodes ? $"{Answers}/{Nodes} nodes reported success"
        : null;
}
