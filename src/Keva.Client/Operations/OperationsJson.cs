using System.Text.Json;
using System.Text.Json.Serialization;

namespace Keva.Client.Operations;

/// <summary>Reads and writes the JSON messages of <see cref="KevaOperations"/>, without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(KevaCluster))]
[JsonSerializable(typeof(KevaClusterEvent))]
[JsonSerializable(typeof(AnonymousMessage))]
[JsonSerializable(typeof(ChangeMessage))]
[JsonSerializable(typeof(GossipMessage))]
[JsonSerializable(typeof(NewTokenMessage))]
[JsonSerializable(typeof(SecretMessage))]
[JsonSerializable(typeof(SpaceMoveMessage))]
[JsonSerializable(typeof(SpacesMessage))]
[JsonSerializable(typeof(TokensMessage))]
[JsonSerializable(typeof(WarningsMessage))]
internal sealed partial class OperationsJson : JsonSerializerContext;

internal sealed record AnonymousMessage(IReadOnlyCollection<string> Anonymous);

internal sealed record ChangeMessage(string? Member, bool Force);

internal sealed record GossipMessage(IReadOnlyList<KevaGossipMember> Members);

internal sealed record NewTokenMessage(string Name, IReadOnlyCollection<string> Allow, string? Ttl);

internal sealed record SecretMessage(string Token);

/// <summary>A request such as <c>{"move":{"from":"host1","to":"host4"}}</c>.</summary>
internal sealed record SpaceMoveMessage(SpaceMove Move);

internal sealed record SpaceMove(string From, string To);

internal sealed record SpacesMessage(IReadOnlyList<KevaSpace> Spaces, int Hidden = 0);

internal sealed record TokensMessage(IReadOnlyList<TokenMessage> Tokens, IReadOnlyList<string>? Anonymous);

/// <param name="Ttl">The time to live in seconds.</param>
internal sealed record TokenMessage(string Name, IReadOnlyList<string> Allow, DateTimeOffset Created, string? By, long? Ttl);

internal sealed record WarningsMessage(IReadOnlyList<KevaWarning> Warnings);
