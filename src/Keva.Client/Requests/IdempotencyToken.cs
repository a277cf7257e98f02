namespace Keva.Client.Requests;

/// <summary>Makes a write safe to send again (<c>Idempotency-Key</c>).</summary>
/// <param name="Key">The idempotency key, which is unique for each write.</param>
internal sealed record IdempotencyToken(string Key);
