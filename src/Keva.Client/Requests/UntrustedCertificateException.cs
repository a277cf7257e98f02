using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Keva.Client.Requests;

/// <summary>
/// Thrown if a server's certificate does not prove that the server is the node that the client meant to reach. The message says why.
/// <see cref="SslStream"/> may wrap this exception in one of its own.
/// </summary>
internal sealed class UntrustedCertificateException(string message) : AuthenticationException(message)
{
    /// <summary>Checks the certificate of a server. Throws if it is not the certificate of the node.</summary>
    /// <param name="connection">The <see cref="SslStream"/> to the server.</param>
    /// <param name="certificate">The certificate; null if the server has none.</param>
    /// <param name="chain">The chain that .NET has built.</param>
    /// <param name="errors">The errors that .NET has found.</param>
    /// <param name="authorities">
    /// A phrase that says where the client looks for trusted certificate authorities. The phrase completes the error message for a
    /// certificate with an unknown issuer: "it was issued by ISSUER, which is not PHRASE".
    /// </param>
    public static bool Verify(object connection, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, string authorities)
    {
        errors = AuthorityTrust.FilterErrors(chain, errors);
        if (errors == SslPolicyErrors.None)
        {
            return true;
        }

        if (certificate is not X509Certificate2 shown || chain is null)
        {
            throw new UntrustedCertificateException("there is none");
        }

        throw new UntrustedCertificateException(errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
            ? CertificateText.ProblemOf(chain, authorities)
            : $"it is for {string.Join(", ", CertificateText.NamesOf(shown))}, and not for {((SslStream)connection).TargetHostName}; "
                + "use one of those names, or give the node a certificate with this one");
    }
}
