using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Security;

/// <summary><c>keva cert create</c> and <c>--ca</c>, as an operator uses them.</summary>
public sealed class CertCommandTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public async Task Created_certificates_work_for_nodes_and_clients()
    {
        var ports = Enumerable.Range(0, 6).Select(_ => FreePorts.Next()).ToArray();
        var file = directory.Sub("keva.toml");
        await File.WriteAllLinesAsync(
            file,
            Enumerable.Range(0, 3)
                .Select(i => $"[[node]]\nidentity='host{i + 1}'\naddress='localhost'\nkeva_port={ports[i]}\nuser_port={ports[i + 3]}"));
        await SucceedsAsync("cert", "create", "certs", "--config-file", "keva.toml");
        await File.AppendAllTextAsync(file, await File.ReadAllTextAsync(directory.Sub("certs/security.toml")));
        var nodes = Enumerable.Range(1, 3)
            .Select(i =>
                KevaProcess.Start(["--config-file", file, "--node-identity", $"host{i}", "--working-directory", directory.Sub($"data{i}")]))
            .ToArray();
        try
        {
            var address = $"https://localhost:{ports[3]}";
            await Eventually.BecomesTrueAsync(
                async () => (await RunAsync("kv", "set", "greeting", "hello", "--address", address, "--ca", "certs/ca.pem")).ExitCode == 0,
                "a write is taken",
                pause: Eventually.ProgramPollInterval);

            // Two nodes are enough for a write, so the third node may still be starting.
            await Eventually.BecomesTrueAsync(
                async () => (await RunAsync("cluster", "status", "--address", address, "--ca", "certs/ca.pem")).Output
                    .Contains("3 of 3 voters serve", StringComparison.Ordinal),
                "all nodes serve",
                pause: Eventually.ProgramPollInterval);
            Assert.Equal(
                "hello",
                (await SucceedsAsync(
                    "kv", "get", "greeting", "--address", $"https://127.0.0.1:{ports[4]}", "--ca", "certs/ca.pem")).Output);
            await using var verify = KevaProcess.Start(["verify", "--address", address, "--ca", "certs/ca.pem"], directory: directory.Path);
            await Eventually.BecomesTrueAsync(
                () => verify.HasExited || verify.Output.Contains("enough requests", StringComparison.Ordinal), "verify has enough answers");
            verify.Send(UnixSignal.Interrupt);
            Assert.True((await verify.WaitForEndAsync()).ExitCode == 0, verify.Output + verify.Errors);
            Assert.Equal(
                "keva: This node takes only HTTPS: use its address with https://.\n",
                (await RunAsync("kv", "get", "greeting", "--address", $"http://localhost:{ports[3]}")).Errors);
            Assert.Contains(
                "which is not known to this machine; --ca or KEVA_CA names the authority of your nodes",
                (await RunAsync("kv", "get", "greeting", "--address", address)).Errors,
                StringComparison.Ordinal);
        }
        finally
        {
            foreach (var node in nodes)
            {
                await node.DisposeAsync();
            }
        }
    }

    [Fact]
    public async Task An_HTTPS_request_to_a_plaintext_node_suggests_HTTP()
    {
        await SucceedsAsync("cert", "create", "certs", "host1");
        var (peers, users) = (FreePorts.Next(), FreePorts.Next());
        await using var node = KevaProcess.Start(
            ["--keva-address", $"127.0.0.1:{peers}", "--user-address", $"127.0.0.1:{users}", "--working-directory", directory.Sub("data")]);
        await Eventually.BecomesTrueAsync(
            async () => (await RunAsync("cluster", "show", "--address", $"http://127.0.0.1:{users}")).ExitCode == 0,
            "the node answers",
            pause: Eventually.ProgramPollInterval);

        var result = await RunAsync("kv", "get", "a", "--address", $"https://127.0.0.1:{users}", "--ca", "certs/ca.pem");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("does not speak HTTPS", Assert.Single(result.ErrorLines), StringComparison.Ordinal);
        Assert.Contains("write its address with http://", result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rerunning_cert_create_issues_new_certificates_but_keeps_the_CA_and_host_names()
    {
        await SucceedsAsync("cert", "create", "certs", "host1,10.0.0.1");
        var before = Contents();

        var again = await SucceedsAsync("cert", "create", "certs", "host1", "host2,db.example.com", "--days", "30");

        var after = Contents();
        foreach (var kept in new[] { "ca.pem", "ca.key", "gossip.key", "security.toml" })
        {
            Assert.Equal(before[kept], after[kept]);
        }

        Assert.NotEqual(before["host1.pem"], after["host1.pem"]);
        Assert.Contains("host1.pem: for host1, localhost, 10.0.0.1, 127.0.0.1, ::1;", again.Output, StringComparison.Ordinal);
        Assert.Contains("host2.pem: for host2, db.example.com, localhost, 127.0.0.1, ::1;", again.Output, StringComparison.Ordinal);
        if (!OperatingSystem.IsWindows())
        {
            var secrets = Directory.GetFiles(directory.Sub("certs")).Where(path => !path.EndsWith(".pem", StringComparison.Ordinal));
            Assert.Equal([UnixFileMode.UserRead | UnixFileMode.UserWrite], secrets.Select(File.GetUnixFileMode).Distinct());
        }

        Assert.DoesNotContain(File.ReadAllText(directory.Sub("certs/gossip.key")).Trim(), again.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'-x' is not a name", "-x")]
    [InlineData("the authority's files are called 'ca' here", "ca")]
    [InlineData("the gossip key's file is called 'gossip' here", "gossip")]
    [InlineData("there is no such file", "host1", "--config-file", "nowhere.toml")]
    [InlineData("--days is from 1 to 3650", "host1", "--days", "0")]
    [InlineData("name the nodes")]
    public async Task Cert_create_refuses_invalid_arguments_and_writes_nothing(string expected, params string[] arguments)
    {
        var result = await RunAsync(
            [
                "cert",
                "create",
                "certs",
                .. arguments.Length > 0 && arguments[0].StartsWith('-') ? ["--"] : Array.Empty<string>(),
                .. arguments,
            ]);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains(expected, result.Errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(directory.Sub("certs")));
    }

    private Dictionary<string, string> Contents() =>
        Directory.GetFiles(directory.Sub("certs")).ToDictionary(path => Path.GetFileName(path), File.ReadAllText, StringComparer.Ordinal);

    private async Task<ProgramResult> SucceedsAsync(params string[] arguments)
    {
        var result = await RunAsync(arguments);
        Assert.True(result.ExitCode == 0, result.Errors);
        return result;
    }

    private Task<ProgramResult> RunAsync(params string[] arguments) => KevaProcess.RunAsync(arguments, directory: directory.Path);
}
