using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Keva.Node.Security;

namespace Keva.Tests.Node.Security;

/// <summary>An authority with its key. It issues certificates, and further authorities.</summary>
internal sealed class TestAuthority
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly DateTimeOffset Now = TimeProvider.System.GetUtcNow();

    private readonly AsymmetricAlgorithm key;

    private TestAuthority(X509Certificate2 certificate, AsymmetricAlgorithm key) => (Certificate, this.key) = (certificate, key);

    public X509Certificate2 Certificate { get; }

    /// <param name="name">What it is called.</param>
    /// <param name="hasEnded">Whether its certificate has expired.</param>
    /// <param name="key">Its key; a new one if null.</param>
    public static TestAuthority CreateRoot(string name, bool hasEnded = false, AsymmetricAlgorithm? key = null)
    {
        key ??= NewKey();
        return new TestAuthority(Sign(Request(name, key, isAuthority: true), new X500DistinguishedName($"CN={name}"), key, hasEnded), key);
    }

    /// <summary>An authority that this one has issued.</summary>
    /// <param name="name">What it is called.</param>
    /// <param name="hasEnded">Whether its certificate has expired.</param>
    /// <param name="isAuthority">Whether its certificate allows it to issue others.</param>
    /// <param name="key">Its key; a new one if null.</param>
    public TestAuthority CreateIssuer(string name, bool hasEnded = false, bool isAuthority = true, AsymmetricAlgorithm? key = null)
    {
        key ??= NewKey();
        return new TestAuthority(Sign(Request(name, key, isAuthority), hasEnded), key);
    }

    /// <summary>The certificate of a node, with its key.</summary>
    /// <param name="name">The node's identity.</param>
    /// <param name="own">Its key; a new one if null.</param>
    public X509Certificate2 Issue(string name, AsymmetricAlgorithm? own = null)
    {
        own ??= NewKey();
        var request = Request(name, own, isAuthority: false);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        var certificate = Sign(request, hasEnded: false);
        return own is RSA rsa ? certificate.CopyWithPrivateKey(rsa) : certificate.CopyWithPrivateKey((ECDsa)own);
    }

    /// <summary>The certificate and the key in PEM format.</summary>
    public IssuedCertificate Export() => new(Certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");

    private static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private static CertificateRequest Request(string name, AsymmetricAlgorithm key, bool isAuthority)
    {
        var request = key is RSA rsa
            ? new CertificateRequest($"CN={name}", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            : new CertificateRequest($"CN={name}", (ECDsa)key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(isAuthority, hasPathLengthConstraint: false, pathLengthConstraint: 0, critical: true));
        return request;
    }

    private X509Certificate2 Sign(CertificateRequest request, bool hasEnded) => Sign(request, Certificate.SubjectName, key, hasEnded);

    // Sign with the bare key: .NET would refuse an authority that has expired, or that may not issue certificates.
    private static X509Certificate2 Sign(CertificateRequest request, X500DistinguishedName issuer, AsymmetricAlgorithm key, bool hasEnded)
    {
        var signer = key is RSA rsa
            ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
            : X509SignatureGenerator.CreateForECDsa((ECDsa)key);
        return request.Create(issuer, signer, Now - (2 * Day), hasEnded ? Now - Day : Now + (50 * Day), RandomNumberGenerator.GetBytes(8));
    }
}
