using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Keva.Node.Security;

/// <summary>A certificate and its private key, both in PEM. The key is a secret.</summary>
internal sealed record IssuedCertificate(string Certificate, string Key);

/// <summary>A certificate authority for one cluster. It issues the certificates of the cluster's nodes and nothing else.</summary>
internal sealed class CertificateAuthority : IDisposable
{
    private const int SerialNumberBytes = 16;

    // A certificate is backdated by this much, because nodes use a new certificate at once, and their clocks may be behind.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromHours(1);

    private readonly X509Certificate2 own;

    private CertificateAuthority(X509Certificate2 own) => this.own = own;

    /// <summary>When the authority's certificate expires. No certificate that the authority issues is valid beyond that time.</summary>
    public DateTimeOffset NotAfter => new(own.NotAfter.ToUniversalTime(), TimeSpan.Zero);

    private DateTimeOffset NotBefore => new(own.NotBefore.ToUniversalTime(), TimeSpan.Zero);

    /// <summary>Creates an authority.</summary>
    /// <param name="name">The name of the authority, for people.</param>
    /// <param name="now">The present time.</param>
    /// <param name="validity">How long the authority's certificate is valid.</param>
    public static IssuedCertificate Create(string name, DateTimeOffset now, TimeSpan validity)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(NameOf(name), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(
            certificateAuthority: true, hasPathLengthConstraint: true, pathLengthConstraint: 0, critical: true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var certificate = request.CreateSelfSigned(now - ClockSkew, now + validity);
        return new IssuedCertificate(certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <exception cref="TlsFileException">The files cannot be used, or do not belong together.</exception>
    public static CertificateAuthority Open(PemFile certificate, PemFile key)
    {
        X509Certificate2 authority;
        try
        {
            authority = X509Certificate2.CreateFromPem(certificate.LoadCertificates()[0].ExportCertificatePem(), key.PrivateKey());
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            throw key.Problem($"the key does not belong to the authority in {certificate.Path}", exception);
        }

        return authority.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority)
            ? new CertificateAuthority(authority)
            : throw certificate.Problem("it is no authority: it may not issue certificates (basic constraints)");
    }

    /// <summary>Opens a result of <see cref="Create"/>.</summary>
    public static CertificateAuthority Open(IssuedCertificate pair) => new(X509Certificate2.CreateFromPem(pair.Certificate, pair.Key));

    /// <summary>Issues a certificate for a node.</summary>
    /// <param name="names">
    /// The names for which the certificate is valid: first the node's name, then the host names and addresses at which users reach the
    /// node.
    /// </param>
    /// <param name="now">The present time.</param>
    /// <param name="validity">How long the certificate is valid. It never outlives the authority's own certificate.</param>
    public IssuedCertificate Issue(IReadOnlyList<string> names, DateTimeOffset now, TimeSpan validity)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(NameOf(names[0]), key, HashAlgorithmName.SHA256);
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var name in names.Distinct(StringComparer.OrdinalIgnoreCase))
        {
            if (IsAddress(name, out var address))
            {
                alternatives.AddIpAddress(address);
            }
            else
            {
                alternatives.AddDnsName(name);
            }
        }

        request.CertificateExtensions.Add(alternatives.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(
            certificateAuthority: false, hasPathLengthConstraint: false, pathLengthConstraint: 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")], critical: false));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        if (own.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any())
        {
            request.CertificateExtensions.Add(
                X509AuthorityKeyIdentifierExtension.CreateFromCertificate(own, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        }

        var notBefore = now - ClockSkew;
        var notAfter = now + validity;
        using var certificate = request.Create(
            own.SubjectName,
            CreateSigner(),
            notBefore > NotBefore ? notBefore : NotBefore,
            notAfter < NotAfter ? notAfter : NotAfter,
            RandomNumberGenerator.GetBytes(SerialNumberBytes));

        // If this authority's own certificate was issued by another authority, some clients might know only the root authority. So append
        // this authority's certificate as an intermediate.
        var isRoot = own.SubjectName.RawData.AsSpan().SequenceEqual(own.IssuerName.RawData);
        return new IssuedCertificate(
            $"{certificate.ExportCertificatePem()}\n{(isRoot ? "" : own.ExportCertificatePem() + "\n")}",
            key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    public void Dispose() => own.Dispose();

    private X509SignatureGenerator CreateSigner() => own.GetECDsaPrivateKey() is { } key
        ? X509SignatureGenerator.CreateForECDsa(key)
        : X509SignatureGenerator.CreateForRSA(own.GetRSAPrivateKey()!, RSASignaturePadding.Pkcs1);

    // .NET also reads a plain number as an IPv4 address. This method does not, because a plain number is a valid node name.
    private static bool IsAddress(string name, [NotNullWhen(true)] out IPAddress? address) =>
        IPAddress.TryParse(name, out address)
        && (address.AddressFamily == AddressFamily.InterNetworkV6 || string.Equals(address.ToString(), name, StringComparison.Ordinal));

    // Use the builder, because it escapes the name. If the distinguished name were parsed from a string, a comma in the name would begin
    // another attribute.
    private static X500DistinguishedName NameOf(string name)
    {
        var builder = new X500DistinguishedNameBuilder();
        builder.AddCommonName(name);
        return builder.Build();
    }
}
