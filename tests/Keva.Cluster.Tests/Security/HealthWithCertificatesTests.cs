using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Security;

/// <summary>
/// <c>keva health</c> against a node with certificates, as the image's health check runs it. The command waits only 5 s, so these tests
/// run alone.
/// </summary>
[Collection(nameof(WholeMachine))]
public sealed class HealthWithCertificatesTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_local_health_check_needs_neither_the_authority_nor_the_right_scheme()
    {
        var settings = SettingsWithCertificate("host1");
        var (peers, users) = (FreePorts.Next(), FreePorts.Next());
        await using var node = KevaProcess.Start(
            [
                "start", "--node-identity", "host1", "--keva-address", $"127.0.0.1:{peers}",
                "--user-address", $"127.0.0.1:{users}", "--working-directory", directory.Sub("data"), "--new-cluster",
            ],
            environment: settings);
        var address = new Dictionary<string, string> { ["KEVA_ADDRESS"] = $"http://127.0.0.1:{users}" };

        await Eventually.BecomesTrueAsync(
            async () => (await KevaProcess.RunAsync(["health"], environment: address)).ExitCode == 0,
            "the node is ready",
            pause: Eventually.ProgramPollInterval);
        Assert.Equal(0, (await KevaProcess.RunAsync(["health", "--live"], environment: address)).ExitCode);
        await SucceedsAsync("health", new Dictionary<string, string> { ["KEVA_ADDRESS"] = $"https://localhost:{users}" });

        // The container's environment has the node's settings. The check succeeds although the certificate does not cover 127.0.0.1.
        await SucceedsAsync(
            "health",
            new Dictionary<string, string>(settings) { ["KEVA_ADDRESS"] = $"https://127.0.0.1:{users}", ["KEVA_TOKEN"] = "keva_secret" });
    }

    [Fact]
    public async Task A_command_trusts_the_CA_of_a_node_when_both_share_the_environment_variables()
    {
        var settings = SettingsWithCertificate("localhost");
        var (peers, users) = (FreePorts.Next(), FreePorts.Next());
        await using var node = KevaProcess.Start(
            [
                "start", "--node-identity", "localhost", "--keva-address", $"127.0.0.1:{peers}",
                "--user-address", $"127.0.0.1:{users}", "--working-directory", directory.Sub("data"), "--new-cluster",
            ],
            environment: settings);
        var inside = new Dictionary<string, string>(settings) { ["KEVA_ADDRESS"] = $"https://localhost:{users}" };

        await Eventually.BecomesTrueAsync(
            async () => (await KevaProcess.RunAsync(["kv", "set", "greeting", "hello"], environment: inside)).ExitCode == 0,
            "a write is taken",
            pause: Eventually.ProgramPollInterval);

        var outside = await KevaProcess.RunAsync(
            ["kv", "get", "greeting"], environment: new Dictionary<string, string> { ["KEVA_ADDRESS"] = inside["KEVA_ADDRESS"] });
        Assert.Contains("which is not known to this machine", outside.Errors, StringComparison.Ordinal);
    }

    private static async Task SucceedsAsync(string command, Dictionary<string, string> environment)
    {
        var result = await KevaProcess.RunAsync([command], environment: environment);
        Assert.True(result.ExitCode == 0, result.Errors);
    }

    /// <summary>Settings with a self-signed certificate for this name only.</summary>
    private Dictionary<string, string> SettingsWithCertificate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        var file = directory.WriteFile("node.pem", certificate.ExportCertificatePem());
        return new Dictionary<string, string>
        {
            ["KEVA__SECURITY__CERTIFICATE"] = file,
            ["KEVA__SECURITY__KEY"] = directory.WriteFile("node.key", key.ExportPkcs8PrivateKeyPem()),
            ["KEVA__SECURITY__CA"] = file,
            ["KEVA__GOSSIP__ENCRYPT_KEY"] = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)),
        };
    }
}
