namespace Keva.Client.Operations;

/// <summary>A token of the cluster. Its secret was shown only once, when the token was created.</summary>
/// <param name="Name">The name of the token.</param>
/// <param name="Allow">The rights of the token, such as <c>read:app/*</c>.</param>
/// <param name="Created">When the token was created.</param>
/// <param name="By">The name of the token that authorised the creation of this token; null for the first token.</param>
/// <param name="TimeToLive">How long the token is valid; null if it never expires.</param>
public sealed record KevaToken(string Name, IReadOnlyList<string> Allow, DateTimeOffset Created, string? By, TimeSpan? TimeToLive);
