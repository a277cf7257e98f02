using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;
using Keva.Node.Security.Tls;
using Keva.Tests.Node.Configuration;

namespace Keva.Tests.Node.Security;

/// <summary><c>[security]</c> as people write it.</summary>
public sealed class SecuritySettingsTests : IDisposable
{
    private const string Key = "AAECAwQFBgcICQoLDA0ODw==";
    private const string Node = "[[node]]\nidentity='host1'\naddress='localhost'\nkeva_port=1\nuser_port=2\n";
    private const string Files = "[security]\ncertificate='c/{identity}.pem'\nkey='/k/{identity}.key'\nca='ca.pem'\n";

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("", TlsMode.Required)]
    [InlineData("transition='accept'\n", TlsMode.Accept)]
    [InlineData("transition='send'\n", TlsMode.Send)]
    public void Certificate_paths_resolve_per_node_and_relative_to_the_configuration_file(string transition, TlsMode mode)
    {
        var settings = Load($"{Node}{Files}gossip_key='{Key}'\n{transition}").Settings!;

        Assert.Equal(Path.Combine(directory.Path, "c/host1.pem"), settings.Security.Certificate);
        Assert.Equal("/k/host1.key", settings.Security.Key);
        Assert.Equal(Path.Combine(directory.Path, "ca.pem"), settings.Security.Ca);
        Assert.Equal(mode, settings.Security.Mode);
        Assert.Equal(Convert.FromBase64String(Key), settings.Gossip.EncryptKey.ToArray());
    }

    [Fact]
    public void Without_certificates_there_is_no_TLS() => Assert.Equal(TlsMode.Off, Load(Node).Settings!.Security.Mode);

    [Theory]
    [InlineData(
        Files, "certificates do not encrypt gossip: set gossip.encrypt-key, too (gossip_key in [security]); keva keygen creates a key")]
    [InlineData(
        "[security]\ncertificate='c'\n",
        "security.certificate, security.key and security.ca belong together; security.key and security.ca is missing")]
    [InlineData(
        "[security]\ntransition='send'\n",
        "security.transition leads to TLS, which needs security.certificate, security.key and security.ca")]
    [InlineData("[security]\ntransition='now'\n", "security.transition must be none or accept or send; it is 'now'")]
    [InlineData("[security]\ncertificat='c'\n", "unknown setting 'security.certificat'; did you mean 'security.certificate'?")]
    [InlineData("[security]\ngosip_key='c'\n", "unknown setting 'security.gosip_key'; did you mean 'security.gossip_key'?")]
    [InlineData("[security]\nca=1\ncertificate=[]\n", "security.certificate must be text; it is an array")]
    [InlineData("[security]\ngossip_key='c2VjcmV0'\n", "security.gossip_key must be 16, 24 or 32 bytes in base 64, or empty")]
    [InlineData("security=1\n", "'security' must be a table, [security], not an integer")]
    public void Invalid_security_settings_are_refused_with_advice(string section, string expected)
    {
        var text = section.StartsWith('[') ? Node + section : section + Node;
        Assert.Contains(expected, Load(text).Problems.Select(problem => problem.Message));
    }

    [Fact]
    public void The_gossip_key_is_redacted_from_the_printed_settings()
    {
        var result = Load($"{Node}{Files}gossip_key='{Key}'\n");

        Assert.DoesNotContain(result.Effective.Values, value => value.Value.Contains(Key, StringComparison.Ordinal));
        Assert.DoesNotContain(Key, result.Settings!.ToString(), StringComparison.Ordinal);
    }

    private SettingsLoadResult Load(string text) =>
        SettingsLoader.Load(new StartOptions { ConfigFile = directory.Write("keva.toml", text) });
}
