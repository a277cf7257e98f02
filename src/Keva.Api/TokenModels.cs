namespace Keva.Api;

/// <summary>The body of <c>POST /v1/tokens</c>.</summary>
/// <param name="Ttl">A duration such as <c>90d</c>; null if the token never expires.</param>
/// <param name="Anonymous">What requests without a token may do from now on. Only the request for the first token may contain this.</param>
/// <param name="Token">The new token's secret. Only a request with the operator's secret may choose it.</param>
internal sealed record TokenRequest(
    string Name, IReadOnlyCollection<string> Allow, string? Ttl, string[]? Anonymous = null, string? Token = null);

/// <summary>The answer to a <see cref="TokenRequest"/>. No other answer contains the secret.</summary>
internal sealed record NewTokenModel(string Name, string Token);

/// <summary>The body of <c>PATCH /v1/tokens</c>.</summary>
internal sealed record AnonymousRightsRequest(IReadOnlyCollection<string> Anonymous);

/// <summary>The answer to <c>GET /v1/tokens</c>.</summary>
/// <param name="Anonymous">The rights of requests without a token.</param>
internal sealed record TokensModel(IReadOnlyList<TokenModel> Tokens, IReadOnlyList<string> Anonymous);

/// <summary>A token, without its secret.</summary>
/// <param name="By">The token that created this token; null for the first token.</param>
/// <param name="Ttl">The remaining time to live in seconds; null if the token never expires.</param>
internal sealed record TokenModel(string Name, IReadOnlyList<string> Allow, DateTimeOffset Created, string? By, long? Ttl);

/// <summary>The answer to <c>GET /v1/token</c>: the caller's own token.</summary>
/// <param name="Name">Null for a request without a token.</param>
/// <param name="Ttl">The remaining time to live in seconds; null if the token never expires.</param>
internal sealed record OwnTokenModel(string? Name, IReadOnlyList<string> Allow, DateTimeOffset? Expires, long? Ttl);
