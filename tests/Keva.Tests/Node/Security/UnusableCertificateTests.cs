using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Keva.Node.Security;

namespace Keva.Tests.Node.Security;

/// <summary>Files that no node can use. Each error gives the reason, and the command that makes the file usable.</summary>
public sealed class UnusableCertificateTests
{
    private static readonly TestAuthority Authority = TestAuthority.CreateRoot("Authority");
    private static readonly X509Certificate2 Own = Authority.Issue("host1");
    private static readonly string Certificate = Own.ExportCertificatePem() + "\n";
    private static readonly string Key = Own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem() + "\n";
    private static readonly string Ca = Authority.Certificate.ExportCertificatePem() + "\n";

    private static readonly Dictionary<string, (byte[] Content, string Reason)> Certificates = new(StringComparer.Ordinal)
    {
        ["something else"] = (Text("hello\n"), "it has no certificate in PEM, which begins with -----BEGIN CERTIFICATE-----"),
        ["nothing"] = ([], "it has no certificate in PEM, which begins with -----BEGIN CERTIFICATE-----"),
        ["a key"] = (Text(Key), "it has no certificate in PEM, which begins with -----BEGIN CERTIFICATE-----"),
        ["cut off"] = (Text(Certificate[..200]), "block 1 in it has no end; perhaps the file was cut off"),
        ["cut off in the middle"] =
            (Text(Certificate + Certificate[..200] + "\n" + Certificate), "block 2 in it has no end; perhaps the file was cut off"),
        ["damaged"] = (Text(Certificate + Certificate.Replace("MII", "AII", StringComparison.Ordinal)), "certificate 2 in it is damaged"),
        ["a damaged first day"] = (WithDamaged(Own.NotBefore), "certificate 1 in it is damaged"),
        ["a damaged last day"] = (WithDamaged(Own.NotAfter), "certificate 1 in it is damaged"),
        ["DER"] = (Own.RawData, "it has a certificate in DER, not in PEM; openssl x509 -inform der -in FILE -out NEW writes it in PEM"),
        ["PKCS#12"] = (
            Own.Export(X509ContentType.Pkcs12, "password"),
            "it is a PKCS#12 file, not PEM; openssl pkcs12 -in FILE -nodes -out NEW writes its certificates and its key in PEM"),
        ["PKCS#7"] = (
            Bundle(),
            "it is a PKCS#7 file, not PEM; openssl pkcs7 -inform der -in FILE -print_certs -out NEW writes its certificates in PEM"),
        ["PKCS#7 in PEM"] = (
            Text(PemEncoding.WriteString("PKCS7", Bundle())),
            "it has its certificates in a PKCS#7 block; openssl pkcs7 -in FILE -print_certs -out NEW writes each as a CERTIFICATE"),
        ["OpenSSL's own form"] = (
            Text(Certificate.Replace("CERTIFICATE", "TRUSTED CERTIFICATE", StringComparison.Ordinal)),
            "it has a TRUSTED CERTIFICATE, a form that only OpenSSL reads; openssl x509 -in FILE -out NEW writes a CERTIFICATE"),
        ["a request"] = (
            Text(PemEncoding.WriteString("CERTIFICATE REQUEST", Own.RawData)),
            "it has a request for a certificate; the authority answers it with the certificate"),
    };

    private static readonly Dictionary<string, (byte[] Content, string Reason)> Keys = new(StringComparer.Ordinal)
    {
        ["a certificate"] = (Text(Certificate), "it has no private key in PEM, which begins with -----BEGIN PRIVATE KEY-----"),
        ["two keys"] = (Text(Key + Key), "it has several private keys"),
        ["another's key"] = (
            Text(Authority.Issue("host2").GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()),
            "the key does not belong to the certificate in certificate.pem"),
        ["locked"] = (
            Text(Key.Replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY", StringComparison.Ordinal)),
            "the key is locked with a password; openssl pkey -in FILE -out NEW writes it without"),
        ["locked in the older form"] = (
            Text(
                "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,5F141B60444F55521D44C9872EA4C7EC\n\n"
                + "bG9ja2Vk\n-----END RSA PRIVATE KEY-----\n"),
            "the key is locked with a password; openssl pkey -in FILE -out NEW writes it without"),
        ["DER"] = (
            Own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKey(),
            "it is in DER, not in PEM; if it is a key, openssl pkey -inform der -in FILE -out NEW writes it in PEM"),
        ["PKCS#12"] = (
            Own.Export(X509ContentType.Pkcs12),
            "it is a PKCS#12 file, not PEM; openssl pkcs12 -in FILE -nodes -out NEW writes its certificates and its key in PEM"),
        ["damaged"] = (
            Text(Key.Replace("MIG", "MIF", StringComparison.Ordinal)),
            "the PRIVATE KEY in it is damaged, or of a kind that .NET does not know"),
        ["an unknown curve"] = (
            Text(Key.Replace("CCqGSM49AwEH", "CCqGSM49AwF/", StringComparison.Ordinal)),
            "the PRIVATE KEY in it is damaged, or of a kind that .NET does not know"),

        // The example of RFC 8410.
        ["Ed25519"] = (
            Text(
                "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEINTuctv5E1hK1bbY8fdp+K06/nwoy/HU++CXqI9EdVhC\n"
                + "-----END PRIVATE KEY-----\n"),
            $"the key is of the kind {new Oid("1.3.101.112").FriendlyName ?? "1.3.101.112"}, and .NET uses only RSA and ECDSA for TLS; "
            + "openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out NEW makes another key, "
            + "which needs a certificate of its own"),
    };

    public static TheoryData<string> CertificateNames => [.. Certificates.Keys];

    public static TheoryData<string> KeyNames => [.. Keys.Keys];

    [Theory]
    [MemberData(nameof(CertificateNames))]
    public void An_unusable_certificate_file_or_CA_file_is_refused_with_the_reason(string name)
    {
        var (content, reason) = Certificates[name];

        Assert.Equal($"certificate: certificate.pem: {reason}", ProblemWith(certificate: content));
        Assert.Equal($"ca: ca.pem: {reason}", ProblemWith(ca: content));
    }

    [Theory]
    [MemberData(nameof(KeyNames))]
    public void Files_without_a_usable_key_are_refused_with_the_reason(string name)
    {
        var (content, reason) = Keys[name];

        Assert.Equal($"key: key.pem: {reason}", ProblemWith(key: content));
    }

    [Fact]
    public void A_system_CA_bundle_is_refused_as_the_cluster_authority() => Assert.Equal(
        "ca: ca.pem: it has 140 authorities, like the list of an operating system. "
        + "With a certificate from any of them, a stranger could act as a node. Name a file that has only the authority of this cluster",
        ProblemWith(ca: Text(string.Concat(Enumerable.Repeat(Ca, 140)))));

    [Fact]
    public void A_certificate_with_a_weak_key_is_refused_on_loading()
    {
        // Shorter than any system allows.
        using var key = RSA.Create(512);
        using var weak = Authority.Issue("host1", key);

        var problem = ProblemWith(certificate: Text(weak.ExportCertificatePem()), key: Text(key.ExportPkcs8PrivateKeyPem()));

        Assert.StartsWith("certificate: certificate.pem: TLS is not possible with it: ", problem, StringComparison.Ordinal);
    }

    private static string ProblemWith(byte[]? certificate = null, byte[]? key = null, byte[]? ca = null) =>
        Assert.Throws<TlsFileException>(() => NodeCertificate.FromPem(
            new PemFile("certificate", "certificate.pem", certificate ?? Text(Certificate)),
            new PemFile("key", "key.pem", key ?? Text(Key)),
            new PemFile("ca", "ca.pem", ca ?? Text(Ca)))).Message;

    private static byte[] Text(string text) => Encoding.UTF8.GetBytes(text);

    private static byte[] WithDamaged(DateTime time)
    {
        var bytes = Own.RawData;
        var digits = Text(time.ToUniversalTime().ToString("yyMMddHHmmss", CultureInfo.InvariantCulture));
        bytes[bytes.AsSpan().IndexOf(digits) + 2] = (byte)'x';
        return Text(PemEncoding.WriteString("CERTIFICATE", bytes));
    }

    private static byte[] Bundle() => new X509Certificate2Collection(Own).Export(X509ContentType.Pkcs7)!;
}
