using System.Security.Cryptography;
using System.Text;
using Keva.Node.Security;

namespace Keva.Tests.Node.Security;

/// <summary>Certificates for nodes from an authority that an organisation has already.</summary>
public sealed class ExistingAuthorityTests
{
    private static readonly DateTimeOffset Now = TimeProvider.System.GetUtcNow();

    [Theory]
    [InlineData("ECDSA", true)]
    [InlineData("ECDSA", false)]
    [InlineData("RSA", true)]
    [InlineData("RSA", false)]
    public void Root_and_intermediate_CAs_with_RSA_or_ECDSA_keys_issue_valid_node_certificates(string algorithm, bool isRoot)
    {
        AsymmetricAlgorithm key = algorithm == "RSA" ? RSA.Create(2048) : ECDsa.Create(ECCurve.NamedCurves.nistP384);
        var own = (isRoot ? TestAuthority.CreateRoot("Own", key: key) : TestAuthority.CreateRoot("Company").CreateIssuer("Own", key: key))
            .Export();
        using var authority = CertificateAuthority.Open(File("ca", own.Certificate), File("key", own.Key));

        var issued = authority.Issue(["host1"], Now, TimeSpan.FromDays(10));

        Assert.Equal(isRoot ? 1 : 2, File("certificate", issued.Certificate).LoadCertificates().Count);
        Assert.Equal(
            "CN=host1",
            NodeCertificate.FromPem(File("certificate", issued.Certificate), File("key", issued.Key), File("ca", own.Certificate))
                .Certificate.Subject);
    }

    [Fact]
    public void A_non_CA_certificate_is_refused_as_an_authority()
    {
        var server = TestAuthority.CreateRoot("Company").CreateIssuer("server", isAuthority: false).Export();

        var exception = Assert.Throws<TlsFileException>(() =>
            CertificateAuthority.Open(File("ca", server.Certificate), File("key", server.Key)));

        Assert.Equal("ca: ca.pem: it is no authority: it may not issue certificates (basic constraints)", exception.Message);
    }

    private static PemFile File(string setting, string text) => new(setting, setting + ".pem", Encoding.UTF8.GetBytes(text));
}
