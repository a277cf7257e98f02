namespace Keva.Api;

/// <summary>The answer to <c>GET /v1/actors</c>.</summary>
/// <param name="More">Whether the node has more actors than the answer lists.</param>
internal sealed record ActorsModel(IReadOnlyList<ActorModel>? Actors, bool More);

/// <summary>An actor, with the number of messages in its mailbox.</summary>
internal sealed record ActorModel(string Path, string Type, int Messages);
