namespace Keva.Client.Requests;

/// <summary>Makes a write safe to send again (<c>Idempotency-Key</c>).</summary>
/// <param name="Key">The idempotency key, which is unique for each write.</param>
/// <param name="Answered">
/// The idempotency keys of earlier writes whose results the cluster may drop, separated by commas; null for none.
/// </param>
internal sealed record IdempotencyToken(string Key, string? Answered);
