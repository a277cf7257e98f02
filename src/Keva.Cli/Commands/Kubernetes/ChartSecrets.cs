using System.Security.Cryptography.X509Certificates;
using Keva.Cli.Security;
using Keva.Node.Security;

namespace Keva.Cli.Commands.Kubernetes;

/// <summary>The Secrets of one namespace.</summary>
internal interface ISecretStore
{
    /// <summary>Returns null if there is no such Secret.</summary>
    Task<IReadOnlyDictionary<string, string>?> ReadAsync(string name);

    /// <summary>Fails if the Secret exists.</summary>
    Task CreateAsync(string name, params (string Key, string Text)[] entries);

    /// <summary>Changes these entries at once, and keeps the others.</summary>
    Task UpdateAsync(string name, params (string Key, string Text)[] entries);
}

/// <summary>Decides which Secrets of the Helm chart must be created or renewed. Each method returns a line for the log.</summary>
/// <param name="name">The beginning of the Secrets' names.</param>
internal sealed class ChartSecrets(ISecretStore store, string name, TimeProvider clock)
{
    private static readonly TimeSpan Validity = TimeSpan.FromDays(CertCommand.DefaultDays);
    private static readonly string[] Rights = ["admin", "backup", "metrics"];

    private readonly string tokensName = $"{name}-tokens";
    private readonly string authorityName = $"{name}-authority";
    private readonly string tlsName = $"{name}-tls";

    public async Task<string> EnsureTokensAsync()
    {
        if (await store.ReadAsync(tokensName) is not null)
        {
            return $"kept {tokensName}";
        }

        var tokens = Array.ConvertAll(Rights, right => (Right: right, Secret: TokenSecret.Create()));
        var hashes = string.Join(',', tokens.Select(token => $"{token.Right}={TokenSecret.HashOf(token.Secret)}"));
        await store.CreateAsync(tokensName, [.. tokens, ("hashes", hashes), ("gossip-key", CertificateDirectory.CreateGossipKey())]);
        return $"created {tokensName}";
    }

    /// <exception cref="IOException">The authority is gone, or unusable.</exception>
    public async Task<string> EnsureCertificateAsync(IReadOnlyList<string> hosts, bool renews)
    {
        var present = await store.ReadAsync(tlsName);
        if (present is not null && !renews && IsFresh(Entry(tlsName, present, "tls.crt"), hosts))
        {
            return $"kept {tlsName}";
        }

        IssuedCertificate? pair = null;
        var stored = await store.ReadAsync(authorityName);
        if (stored is not null)
        {
            pair = new IssuedCertificate(Entry(authorityName, stored, "ca.crt"), Entry(authorityName, stored, "ca.key"));
        }
        else if (present is null)
        {
            pair = await CreateAuthorityAsync();
        }

        if (pair is null
            || (present is not null && !Entry(tlsName, present, "ca.crt").Contains(pair.Certificate, StringComparison.Ordinal)))
        {
            throw new IOException(
                $"the Secret {authorityName} is missing, or is not the authority of {tlsName}. Nothing was changed. "
                + "docs/operations/KUBERNETES.md says how to replace a deleted authority");
        }

        using var authority = CertificateAuthority.Open(pair);
        if (authority.NotAfter <= clock.GetUtcNow())
        {
            throw new IOException($"the authority in the Secret {authorityName} has expired");
        }

        var issued = authority.Issue(hosts, clock.GetUtcNow(), Validity);
        (string, string)[] entries = [("tls.crt", issued.Certificate), ("tls.key", issued.Key)];
        if (present is null)
        {
            await store.CreateAsync(tlsName, [.. entries, ("ca.crt", pair.Certificate)]);
            return $"created {tlsName}";
        }

        await store.UpdateAsync(tlsName, entries);
        return $"renewed {tlsName}";
    }

    private static string Entry(string secret, IReadOnlyDictionary<string, string> entries, string key) =>
        entries.GetValueOrDefault(key) ?? throw new IOException($"the Secret {secret} lacks {key}");

    private bool IsFresh(string pem, IReadOnlyList<string> hosts)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return certificate.NotAfter.ToUniversalTime() - clock.GetUtcNow().UtcDateTime > Validity / 2
            && hosts.ToHashSet(StringComparer.OrdinalIgnoreCase).SetEquals(PeerTrust.NamesOf(certificate));
    }

    private async Task<IssuedCertificate> CreateAuthorityAsync()
    {
        var made = CertificateDirectory.CreateAuthority(clock.GetUtcNow());
        await store.CreateAsync(authorityName, ("ca.crt", made.Certificate), ("ca.key", made.Key));
        return made;
    }
}
