using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Keva;

/// <summary>
/// Accepts only certificates that were issued by the configured certificate authorities. As in OpenSSL and Go, a configured authority may
/// be an intermediate authority whose root is not trusted. .NET by itself trusts only roots. Nodes and clients share this code, so that
/// both interpret a CA file in the same way.
/// </summary>
internal static class AuthorityTrust
{
    /// <summary>
    /// The chain errors that this class ignores. A chain need not lead to a root. This class checks the validity periods itself, because
    /// OpenSSL does not check the validity period of the last certificate if a chain has no root.
    /// </summary>
    public const X509ChainStatusFlags Ignored =
        X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.NotTimeValid;

    /// <summary>
    /// Returns the policy with which .NET builds chains to these authorities. Pass the errors that .NET then finds to
    /// <see cref="FilterErrors"/>.
    /// </summary>
    public static X509ChainPolicy PolicyFor(X509Certificate2Collection authorities)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }

    /// <summary>
    /// Returns the errors without <see cref="SslPolicyErrors.RemoteCertificateChainErrors"/> if the chain leads to one of the configured
    /// authorities. Otherwise, returns the errors unchanged.
    /// </summary>
    /// <param name="chain">A chain that .NET has built with the policy from <see cref="PolicyFor"/>.</param>
    /// <param name="errors">The errors that .NET has found.</param>
    public static SslPolicyErrors FilterErrors(X509Chain? chain, SslPolicyErrors errors) =>
        errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) && chain is not null && PathOf(chain).Count > 0
            ? errors & ~SslPolicyErrors.RemoteCertificateChainErrors
            : errors;

    /// <summary>
    /// Returns the leaf certificate and its issuers, up to and including the first trusted authority. The result is empty if the chain
    /// contains no trusted authority, or if a certificate on that path is invalid. Certificates above the trusted authority are ignored.
    /// </summary>
    /// <param name="chain">A chain that .NET has built with the policy from <see cref="PolicyFor"/>.</param>
    public static IReadOnlyList<X509ChainElement> PathOf(X509Chain chain)
    {
        var path = new List<X509ChainElement>();
        foreach (var element in chain.ChainElements)
        {
            path.Add(element);
            if (!IsTimeValid(chain, element.Certificate)
                || element.ChainElementStatus.Any(status => (status.Status & ~Ignored) != X509ChainStatusFlags.NoError))
            {
                return [];
            }

            // A root certificate is trusted if the file of authorities contains it. Any other certificate is trusted only if the file
            // contains one of its issuers.
            if ((path.Count > 1 || IsRoot(element.Certificate)) && IsAmong(chain.ChainPolicy.CustomTrustStore, element.Certificate))
            {
                return path;
            }
        }

        return [];
    }

    /// <summary>Returns true if the certificate is within its validity period, or if the chain's policy ignores validity periods.</summary>
    public static bool IsTimeValid(X509Chain chain, X509Certificate2 certificate)
    {
        var now = TimeProvider.System.GetUtcNow().UtcDateTime;
        return chain.ChainPolicy.VerificationFlags.HasFlag(X509VerificationFlags.IgnoreNotTimeValid)
            || (certificate.NotBefore.ToUniversalTime() <= now && now <= certificate.NotAfter.ToUniversalTime());
    }

    private static bool IsRoot(X509Certificate2 certificate) =>
        certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData);

    // Compare the bytes, because .NET can consider two certificates equal even if their keys differ.
    private static bool IsAmong(X509Certificate2Collection authorities, X509Certificate2 certificate) =>
        authorities.Any(authority => authority.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));
}
