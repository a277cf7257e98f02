using System.Formats.Asn1;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Keva;

/// <summary>Creates human-readable descriptions of certificates. Nodes and clients share this code.</summary>
internal static class CertificateText
{
    /// <summary>Says what is wrong with a chain that was refused.</summary>
    /// <param name="chain">A chain that .NET has built with the policy from <see cref="AuthorityTrust.PolicyFor"/>.</param>
    /// <param name="trusted">
    /// A phrase that says where the trusted certificate authorities come from. The phrase completes the error message for a certificate
    /// with an unknown issuer: "it was issued by ISSUER, which is not PHRASE".
    /// </param>
    public static string ProblemOf(X509Chain chain, string trusted)
    {
        foreach (var element in chain.ChainElements)
        {
            var certificate = element.Certificate;
            var problems = FlagsOf(element.ChainElementStatus);
            if (!AuthorityTrust.IsTimeValid(chain, certificate))
            {
                return $"{certificate.Subject} is valid from {TimeOf(certificate.NotBefore)} to "
                    + $"{TimeOf(certificate.NotAfter)}, and not now";
            }

            if (problems.HasFlag(X509ChainStatusFlags.NotSignatureValid))
            {
                return $"it names {certificate.Issuer} as its issuer, which has not signed it: perhaps two authorities have one name";
            }

            if (problems.HasFlag(X509ChainStatusFlags.InvalidBasicConstraints))
            {
                return $"{certificate.Subject} may not issue certificates (basic constraints)";
            }
        }

        var flags = FlagsOf(chain.ChainStatus) & ~AuthorityTrust.Ignored;
        return flags switch
        {
            X509ChainStatusFlags.NoError =>
                $"it was issued by {chain.ChainElements.LastOrDefault()?.Certificate.Issuer ?? "nobody known"}, which is not {trusted}",
            _ when flags.HasFlag(X509ChainStatusFlags.NotValidForUsage) => "it is not for servers (extended key usage)",
            _ => flags.ToString(),
        };
    }

    public static string TimeOf(DateTime time) => time.ToUniversalTime().ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>Returns the names and addresses that the certificate is for.</summary>
    public static IReadOnlyList<string> NamesOf(X509Certificate2 certificate)
    {
        try
        {
            var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().ToList();
            return
            [
                .. names.SelectMany(list => list.EnumerateDnsNames()),
                .. names.SelectMany(list => list.EnumerateIPAddresses()).Select(address => address.ToString()),
            ];
        }
        catch (Exception exception) when (exception is CryptographicException or AsnContentException)
        {
            return [];
        }
    }

    private static X509ChainStatusFlags FlagsOf(X509ChainStatus[] found) =>
        found.Aggregate(X509ChainStatusFlags.NoError, (all, status) => all | status.Status);
}
