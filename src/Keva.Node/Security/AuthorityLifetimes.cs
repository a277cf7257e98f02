using System.Security.Cryptography.X509Certificates;

namespace Keva.Node.Security;

/// <summary>
/// Notifies open connections when their authority is removed, because TLS verifies a certificate only in the handshake. Thread-safe.
/// </summary>
internal sealed class AuthorityLifetimes
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, CancellationTokenSource> byKey = new(StringComparer.Ordinal);

    /// <summary>Returns a token that is cancelled once the node no longer trusts the authority of this verified chain.</summary>
    public CancellationToken RemovalOf(X509Chain chain)
    {
        var path = AuthorityTrust.PathOf(chain);
        lock (gate)
        {
            // The authority may have been removed during the handshake.
            return path.Count > 0 && byKey.TryGetValue(KeyOf(path[^1].Certificate), out var lifetime)
                ? lifetime.Token
                : new CancellationToken(canceled: true);
        }
    }

    /// <summary>Trusts exactly these authorities from now on.</summary>
    public void Update(X509Certificate2Collection authorities)
    {
        var keys = authorities.Select(KeyOf).ToArray();
        lock (gate)
        {
            foreach (var removed in byKey.Keys.Except(keys, StringComparer.Ordinal).ToArray())
            {
                _ = byKey[removed].CancelAsync();
                byKey.Remove(removed);
            }

            foreach (var added in keys.Except(byKey.Keys, StringComparer.Ordinal).ToArray())
            {
                byKey[added] = new CancellationTokenSource();
            }
        }
    }

    // An authority that is renewed with the same key keeps its connections.
    private static string KeyOf(X509Certificate2 authority) => authority.GetPublicKeyString();
}
