using System.Security.Cryptography.X509Certificates;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>The commands in docs/operations/KUBERNETES.md that make certificates for <c>deploy/kubernetes.yaml</c>.</summary>
public sealed class KubernetesCertificateTests : IDisposable
{
    private static readonly string[] ServiceSuffixes = ["", ".default", ".default.svc", ".default.svc.cluster.local"];

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Each_node_gets_a_certificate_for_the_names_under_which_it_announces_itself()
    {
        var result = await BashCommand.RunAsync(await CommandsAsync(), directory.Path, new Dictionary<string, string>());

        Assert.True(result.ExitCode == 0, result.Errors);
        foreach (var pod in DeploymentFiles.PodNames())
        {
            using var certificate = X509CertificateLoader.LoadCertificateFromFile(directory.Sub($"certs/{pod}.pem"));
            string[] announced = [.. DeploymentFiles.AddressesOf(pod).Select(address => address.Split(':')[0]).Distinct()];
            Assert.NotEmpty(announced);
            Assert.All(
                [pod, .. announced, .. ServiceSuffixes.Select(suffix => DeploymentFiles.UserService() + suffix)],
                name => Assert.True(certificate.MatchesHostname(name), $"{pod}: {name}"));
        }
    }

    /// <summary>The commands of the block that do not need Kubernetes.</summary>
    private static async Task<string> CommandsAsync()
    {
        const string Command = "keva cert create certs keva-0";
        var blocks = (await File.ReadAllTextAsync(Repository.PathOf("docs", "operations/KUBERNETES.md"))).Split("```");
        var block = blocks.Single(block => block.Contains(Command, StringComparison.Ordinal));
        return string.Join('\n', block.Split('\n').Skip(1).Where(line => !line.StartsWith("kubectl", StringComparison.Ordinal)));
    }
}
