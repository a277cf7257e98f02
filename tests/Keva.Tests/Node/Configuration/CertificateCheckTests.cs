using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;
using Keva.Tests.Node.Security;

namespace Keva.Tests.Node.Configuration;

/// <summary>What <c>keva config check</c> says of the files for TLS.</summary>
public sealed class CertificateCheckTests : IDisposable
{
    private const string Nodes = """
        [[node]]
        identity = 'host1'
        address = 'a.example.com'
        keva_port = 3700
        user_port = 3800
        [[node]]
        identity = 'host2'
        address = 'b.example.com'
        keva_port = 3700
        user_port = 3800
        [security]
        certificate = '{identity}.pem'
        key = '{identity}-key.pem'
        ca = 'ca.pem'
        gossip_key = 'AAECAwQFBgcICQoLDA0ODw=='

        """;

    private readonly CertificateFolder folder = new();
    private readonly string file;

    public CertificateCheckTests()
    {
        file = Path.Combine(folder.Path, "keva.toml");
        File.WriteAllText(file, Nodes);
    }

    public void Dispose() => folder.Dispose();

    [Fact]
    public void The_check_passes_without_the_certificate_files_of_other_nodes()
    {
        folder.Issue("host1");

        Assert.Empty(Check());
        Assert.Empty(Check("host1"));
        Assert.Equal([$"{file}:12: security.certificate: {folder.Path}/host2.pem cannot be read: there is no such file"], Check("host2"));
    }

    [Fact]
    public void The_check_reports_missing_files_if_no_node_has_a_certificate()
    {
        Assert.Equal(
            [
                $"{file}:12: security.certificate: {folder.Path}/host1.pem cannot be read: there is no such file",
                $"{file}:12: security.certificate: {folder.Path}/host2.pem cannot be read: there is no such file",
            ],
            Check());
    }

    [Fact]
    public void The_check_reports_an_invalid_CA_file_with_its_configuration_line()
    {
        folder.Issue("host1");
        File.WriteAllText(folder.Ca, "nothing");

        Assert.Equal(
            [$"{file}:14: security.ca: {folder.Ca}: it has no certificate in PEM, which begins with -----BEGIN CERTIFICATE-----"], Check());
    }

    [Fact]
    public void The_check_reports_expired_certificates_and_wrong_host_names()
    {
        folder.Issue("host2", "host1");
        folder.Issue("host2", age: TimeSpan.FromDays(20), validity: TimeSpan.FromDays(10));

        var problems = Check();

        Assert.Equal(2, problems.Length);
        Assert.Contains(
            "host1.pem: 'host1' shows a certificate that is not its own: it is for host2, localhost, 127.0.0.1",
            problems[0],
            StringComparison.Ordinal);
        Assert.Contains("host2.pem: it is valid from ", problems[1], StringComparison.Ordinal);
        Assert.EndsWith("and not now: other nodes and users refuse it", problems[1], StringComparison.Ordinal);
    }

    [Fact]
    public void The_certificate_of_a_single_node_need_not_contain_its_identity()
    {
        folder.Issue("db.example.com", "host1");

        Assert.Empty(Check(new StartOptions { Set = folder.SettingsOf("host1") }));
    }

    private string[] Check(string? identity = null) => Check(new StartOptions { ConfigFile = file, NodeIdentity = identity });

    private static string[] Check(StartOptions options)
    {
        Assert.Empty(SettingsLoader.Check(options));
        return [.. CertificateCheck.Run(SettingsLoader.LoadEach(options), TimeProvider.System).Select(problem => problem.ToString())];
    }
}
