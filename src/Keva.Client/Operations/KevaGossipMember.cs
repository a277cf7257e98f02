using System.Text.Json.Serialization;

namespace Keva.Client.Operations;

/// <summary>A participant in the cluster's gossip protocol. It is either a Keva node or a Serf agent.</summary>
/// <param name="Name">The name of the member.</param>
/// <param name="Address">The member's gossip address, <c>host:port</c>.</param>
/// <param name="Status">
/// <c>alive</c>, <c>leaving</c>, <c>left</c>, <c>failed</c> or <c>none</c>, as the answering node sees the member.
/// </param>
/// <param name="Tags">The names and values that the member publishes about itself.</param>
public sealed record KevaGossipMember(
    string Name, [property: JsonPropertyName("addr")] string Address, string Status, IReadOnlyDictionary<string, string> Tags);
