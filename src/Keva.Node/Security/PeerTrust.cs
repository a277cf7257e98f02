using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Keva.Node.Base.Text;

namespace Keva.Node.Security;

/// <summary>Decides whether a certificate proves that its owner is a node of this cluster, and which node.</summary>
internal static class PeerTrust
{
    /// <summary>
    /// Returns null if the certificate proves that its owner is a node of this cluster. Otherwise returns the reason as a clause for an
    /// error message, such as "it shows no certificate".
    /// </summary>
    /// <param name="certificate">The certificate that the other side sent.</param>
    /// <param name="chain">Built by <see cref="NodeCertificate.Policy"/>.</param>
    /// <param name="errors">
    /// The errors that .NET found. This method ignores a mismatch of the certificate's name; <see cref="ValidateName"/> checks the name.
    /// </param>
    public static string? ValidateChain(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is null || chain is null)
        {
            return "it shows no certificate";
        }

        return !AuthorityTrust.FilterErrors(chain, errors).HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
            ? null
            : $"its certificate is not trusted here: {Describe(chain)}";
    }

    /// <summary>
    /// Returns null if the certificate belongs to the named node. Otherwise returns a sentence that says why not. Only the node's name is
    /// checked, not its address: a node keeps its name when it moves, and another node may later get its old address.
    /// </summary>
    public static string? ValidateName(X509Certificate2 certificate, string node)
    {
        var names = NamesOf(certificate);
        return names.Contains(node, StringComparer.OrdinalIgnoreCase)
            ? null
            : PrintableText.Sanitize(
                $"'{node}' shows a certificate that is not its own: it is for {(names.Count == 0 ? "nobody" : string.Join(", ", names))}; "
                + "a node's identity must be among the names in its certificate");
    }

    /// <summary>Describes what is wrong with a chain. The text is safe for the log.</summary>
    /// <param name="chain">The chain.</param>
    /// <param name="trusted">
    /// Says where the trusted authorities are configured, for example "in security.ca". The returned sentence includes this text if the
    /// certificate comes from an unknown authority.
    /// </param>
    public static string Describe(X509Chain chain, string trusted = "in security.ca") =>
        PrintableText.Sanitize(CertificateText.ProblemOf(chain, trusted));

    /// <inheritdoc cref="CertificateText.NamesOf"/>
    public static IReadOnlyList<string> NamesOf(X509Certificate2 certificate) => CertificateText.NamesOf(certificate);
}
