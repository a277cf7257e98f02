namespace Keva.Serf;

/// <summary>
/// Fills the nonce of an encrypted message. No two messages under the same key may have the same nonce, whichever nodes send them. So
/// outside of tests, this must be a cryptographic random number generator and not the seeded generator that the protocol uses for its other
/// random choices.
/// </summary>
internal delegate void NonceSource(Span<byte> nonce);
