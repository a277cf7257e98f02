using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Node.Security;
using Keva.Tests.Node.Configuration;

namespace Keva.Tests.Node.Security;

using ChainCase = (X509Certificate2[] File, X509Certificate2 Shown, X509Certificate2[] Between, string? Problem);

/// <summary>Which certificates are trusted under a given CA file. Nodes and clients must reach the same verdict.</summary>
public sealed class AuthorityTests : IDisposable
{
    private static readonly TestAuthority Root = TestAuthority.CreateRoot("Root");
    private static readonly TestAuthority Issuing = Root.CreateIssuer("Issuing");
    private static readonly TestAuthority Other = Root.CreateIssuer("Other");
    private static readonly TestAuthority Expired = Root.CreateIssuer("Ended", hasEnded: true);
    private static readonly TestAuthority UnderExpiredRoot = TestAuthority.CreateRoot("Ended root", hasEnded: true)
        .CreateIssuer("Of ended root");
    private static readonly TestAuthority Impostor = TestAuthority.CreateRoot("Impostor").CreateIssuer("Issuing");
    private static readonly TestAuthority NoAuthority = Root.CreateIssuer("No authority", isAuthority: false);
    private static readonly X509Certificate2 Listed = Issuing.Issue("host1");

    private static readonly Dictionary<string, ChainCase> Cases = new(StringComparer.Ordinal)
    {
        ["a root and what is between"] = ([Root.Certificate], Issuing.Issue("host1"), [Issuing.Certificate], null),
        ["an issuing authority alone"] = ([Issuing.Certificate], Issuing.Issue("host1"), [], null),
        ["an issuing authority alone while the whole chain is shown"] =
            ([Issuing.Certificate], Issuing.Issue("host1"), [Issuing.Certificate, Root.Certificate], null),
        ["an issuing authority and its root"] = ([Issuing.Certificate, Root.Certificate], Issuing.Issue("host1"), [], null),
        ["an issuing authority whose root has ended"] = ([UnderExpiredRoot.Certificate], UnderExpiredRoot.Issue("host1"), [], null),
        ["a root without what is between"] =
            ([Root.Certificate], Issuing.Issue("host1"), [], "it was issued by CN=Issuing, which is not in"),
        ["another authority of the same root"] = ([Other.Certificate], Issuing.Issue("host1"), [Issuing.Certificate], "which is not in"),
        ["an issuing authority that has ended"] = ([Expired.Certificate], Expired.Issue("host1"), [], "and not now"),
        ["another authority of the same name"] =
            ([Issuing.Certificate], Impostor.Issue("host1"), [], "it names CN=Issuing as its issuer, which has not signed it"),
        ["another authority of the same name, which is shown"] = (
            [Issuing.Certificate],
            Impostor.Issue("host1"),
            [Impostor.Certificate],
            "it names CN=Issuing as its issuer, which has not signed it"),
        ["a certificate that may issue no others"] =
            ([NoAuthority.Certificate], NoAuthority.Issue("host1"), [], "CN=No authority may not issue certificates"),
        ["the certificate itself"] = ([Listed], Listed, [], "it was issued by CN=Issuing, which is not in"),
    };

    private readonly TemporaryDirectory directory = new();

    public static TheoryData<string> Names => [.. Cases.Keys];

    public void Dispose() => directory.Dispose();

    [Theory]
    [MemberData(nameof(Names))]
    public void Nodes_and_clients_trust_the_same_certificates_for_the_same_CA_file(string name)
    {
        var (file, shown, between, problem) = Cases[name];
        var ca = directory.Write("ca.pem", string.Concat(file.Select(certificate => certificate.ExportCertificatePem() + "\n")));

        foreach (var reason in new[] { ValidateAsNode(ca, shown, between), ValidateAsClient(ca, shown, between) })
        {
            Assert.Equal(problem is null, reason is null);
            Assert.Contains(problem ?? "", reason ?? "", StringComparison.Ordinal);
        }
    }

    [Fact]
    public void An_intermediate_CA_suffices_and_the_expiry_of_its_root_is_ignored()
    {
        var own = UnderExpiredRoot.Issue("host1");

        var read = NodeCertificate.FromPem(
            InMemory(own.ExportCertificatePem()),
            InMemory(own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()),
            InMemory(UnderExpiredRoot.Certificate.ExportCertificatePem()));

        Assert.Equal(own.NotAfter.ToUniversalTime(), read.NotAfter);
    }

    /// <summary>Validates the certificate as another node would, against that node's <c>security.ca</c>.</summary>
    private static string? ValidateAsNode(string ca, X509Certificate2 shown, X509Certificate2[] between)
    {
        using var chain = Build(NodeCertificate.PolicyFor(PemFile.Read("ca", ca).LoadCertificates()), shown, between, out var errors);
        return PeerTrust.ValidateChain(shown, chain, errors);
    }

    private static string? ValidateAsClient(string ca, X509Certificate2 shown, X509Certificate2[] between)
    {
        using var handler = ClientSettings.Resolve(new KevaClientOptions { AuthorityFile = ca }).CreateHandler();
        using var chain = Build(handler.SslOptions.CertificateChainPolicy!, shown, between, out var errors);
        try
        {
            Assert.True(handler.SslOptions.RemoteCertificateValidationCallback!(handler, shown, chain, errors));
            return null;
        }
        catch (UntrustedCertificateException exception)
        {
            return exception.Message;
        }
    }

    /// <summary>Builds the chain in the same way as TLS.</summary>
    private static X509Chain Build(X509ChainPolicy policy, X509Certificate2 shown, X509Certificate2[] between, out SslPolicyErrors errors)
    {
        var chain = new X509Chain { ChainPolicy = policy };
        chain.ChainPolicy.ExtraStore.AddRange(between);
        errors = chain.Build(shown) ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors;
        return chain;
    }

    private static PemFile InMemory(string text) => new("file", "file.pem", Encoding.UTF8.GetBytes(text));
}
