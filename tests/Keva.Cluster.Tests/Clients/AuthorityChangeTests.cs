using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Clients;

public sealed class AuthorityChangeTests(ITestOutputHelper output)
{
    [FactOnLinux]
    [Trait(Tier.Name, Tier.Release)]
    public async Task A_running_application_and_a_running_command_follow_a_change_of_the_authority()
    {
        await using var cluster = new ClusterUnderTest(output, size: 1);
        var (node, side) = (cluster.Nodes[0], cluster.ClientSide);
        await cluster.UseTlsAsync();
        node.Start();
        await node.WaitUntilReadyAsync();
        await using var keva = new KevaClient(
            new KevaClientOptions { Addresses = node.Url, AuthorityFile = side.AuthorityFile, Timeout = Eventually.Deadline });
        await using var watch = side.Start("kv", "watch", "key/", "--address", node.Url);
        await AssertAllWorkAsync("key/before");

        await RunAsync("keva cert create new --config-file keva.toml && cat new/ca.pem >> certs/ca.pem");
        await node.WaitForLogAsync("changed authorities");
        await RunAsync("cp new/host1.* certs/");
        await node.WaitForLogAsync("renewed certificate");
        await RunAsync("cp new/ca.pem certs/");

        // Only new connections see the new certificate.
        await node.StopAsync();
        node.Start();
        await AssertAllWorkAsync("key/after");

        Task AssertAllWorkAsync(string key) => Eventually.BecomesTrueAsync(
            async () => await keva.SetAsync(key, "1") < await keva.OnCallingThread().SetAsync(key, "2")
                && watch.Output.Contains(key, StringComparison.Ordinal),
            $"the command shows {key}",
            pause: Eventually.ProgramPollInterval);

        async Task RunAsync(string script)
        {
            var result = await BashCommand.RunAsync(script, cluster.DirectoryPath, new Dictionary<string, string>());
            Assert.True(result.ExitCode == 0, result.Errors);
        }
    }
}
