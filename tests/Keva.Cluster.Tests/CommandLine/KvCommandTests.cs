using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary><c>keva kv</c> against a cluster of one that <c>keva start</c> made, and against others.</summary>
public sealed class KvCommandTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Set_get_and_delete_work_with_any_key()
    {
        using var directory = new TemporaryDirectory();
        var port = FreePorts.Next();
        var url = $"http://127.0.0.1:{port}";
        string[] start =
        [
            "start", "--working-directory", "data", "--keva-address", $"127.0.0.1:{FreePorts.Next()}",
            "--user-address", $"127.0.0.1:{port}", "--new-cluster",
        ];
        await using var node = KevaProcess.Start(start, directory: directory.Path);
        using var client = new NodeClient(url);
        await Eventually.BecomesTrueAsync(() => client.IsReadyAsync(), "the cluster of one is ready");
        var environment = new Dictionary<string, string> { ["KEVA_ADDRESS"] = url };

        foreach (var key in new[] { "plain", "a/b c", "ключ", "..", "%2F", "-", "@ops" })
        {
            var set = await RunAsync("set", key, "value of " + key);
            Assert.Equal(0, set.ExitCode);
            Assert.StartsWith("revision ", set.Output, StringComparison.Ordinal);
            var get = await RunAsync("get", key);
            Assert.Equal(0, get.ExitCode);
            Assert.Equal("value of " + key, get.Output);
            Assert.Equal("value of " + key, (await client.GetAsync(key)).Text);
        }

        var bytes = RandomNumberGenerator.GetBytes(100_000);
        Assert.Equal(0, (await KevaProcess.RunAsync(["kv", "set", "bytes", "-"], bytes, environment)).ExitCode);
        Assert.Equal(bytes, (await RunAsync("get", "bytes")).OutputBytes);
        Assert.Equal(0, (await KevaProcess.RunAsync(["kv", "set", "empty", "-"], [], environment)).ExitCode);
        Assert.Empty((await RunAsync("get", "empty")).OutputBytes);
        Assert.Contains("\"revision\"", (await RunAsync("get", "plain", "--format", "json")).Output, StringComparison.Ordinal);

        var several = new Dictionary<string, string> { ["KEVA_ADDRESS"] = $"http://127.0.0.1:1, {url}" };
        Assert.Equal("value of plain", (await KevaProcess.RunAsync(["kv", "get", "plain"], [], several)).Output);

        Assert.Equal(0, (await RunAsync("delete", "plain")).ExitCode);
        foreach (var missing in new[]
        {
            await RunAsync("get", "plain"),
            await RunAsync("delete", "plain"),
            await RunAsync("get", "plain", "--stale"),
        })
        {
            Assert.Equal(4, missing.ExitCode);
            Assert.Empty(missing.Output);
            Assert.Equal("keva: there is no key 'plain'", Assert.Single(missing.ErrorLines));
        }

        Assert.Equal(0, (await RunAsync("set", "once", "first", "--create")).ExitCode);
        var late = await RunAsync("set", "once", "second", "--create");
        Assert.Equal(5, late.ExitCode);
        Assert.Contains("nothing was done", Assert.Single(late.ErrorLines), StringComparison.Ordinal);
        Assert.Equal(5, (await RunAsync("set", "once", "second", "--if-revision", "1")).ExitCode);
        var revision = (await RunAsync("set", "once", "third")).Output.Split(' ')[1].Trim();
        Assert.Equal(5, (await RunAsync("delete", "once", "--if-revision", "1")).ExitCode);
        Assert.Equal(0, (await RunAsync("set", "once", "fourth", "--if-revision", revision)).ExitCode);
        Assert.Equal("fourth", (await RunAsync("get", "once")).Output);

        var tooLarge = await KevaProcess.RunAsync(["kv", "set", "large", "-"], new byte[1024 * 1024 + 1], environment);
        Assert.Equal(1, tooLarge.ExitCode);
        Assert.Contains("1048576", Assert.Single(tooLarge.ErrorLines), StringComparison.Ordinal);

        Task<ProgramResult> RunAsync(params string[] arguments) => KevaProcess.RunAsync(["kv", .. arguments], environment: environment);
    }

    [Fact]
    public async Task Get_reports_a_missing_leader_and_an_unreachable_node_with_different_exit_codes()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            output, size: 2, settings: [.. ElectionTimeouts.Quick, "http.leader-wait=500ms"]);
        var survivor = cluster.Nodes[0];
        Assert.Equal(0, (await KevaProcess.RunAsync("kv", "set", "a", "b", "--address", survivor.Url)).ExitCode);
        await cluster.Nodes[1].KillAsync();

        var noLeader = await KevaProcess.RunAsync("kv", "get", "a", "--address", survivor.Url);
        Assert.Equal(3, noLeader.ExitCode);
        Assert.Contains("leader", Assert.Single(noLeader.ErrorLines), StringComparison.Ordinal);
        Assert.Equal("b", (await KevaProcess.RunAsync("kv", "get", "a", "--stale", "--address", survivor.Url)).Output);

        var noNode = await KevaProcess.RunAsync("kv", "get", "a", "--address", cluster.Nodes[1].Url);
        Assert.Equal(1, noNode.ExitCode);
        Assert.Contains(cluster.Nodes[1].Url, Assert.Single(noNode.ErrorLines), StringComparison.Ordinal);
        Assert.Contains("--address", noNode.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("<html>welcome</html>")]
    [InlineData("{}")]
    [InlineData("[1]")]
    [InlineData("{\"revision\":\"1\"}")]
    [InlineData("{\"revision\":1e99}")]
    public async Task Delete_reports_a_server_that_is_not_a_Keva_node(string answer)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = Task.Run(async () =>
        {
            using var client = await listener.AcceptTcpClientAsync();
            using var reader = new StreamReader(client.GetStream());
            while (await reader.ReadLineAsync() is { Length: > 0 })
            {
            }

            await client.GetStream().WriteAsync(
                Encoding.UTF8.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {answer.Length}\r\nConnection: close\r\n\r\n{answer}"));
        });

        var result = await KevaProcess.RunAsync("kv", "delete", "a", "--address", $"http://{listener.LocalEndpoint}");

        await serving;
        Assert.Equal(1, result.ExitCode);
        Assert.Equal(
            $"keva: the server at http://{listener.LocalEndpoint}/ is not a Keva node; is --address right?",
            Assert.Single(result.ErrorLines));
    }

    [Fact]
    public async Task The_help_option_lists_the_commands_and_the_version_option_prints_the_version()
    {
        var help = await KevaProcess.RunAsync("--help");
        Assert.Equal(0, help.ExitCode);
        Assert.All(["start", "dev", "kv", "config"], word => Assert.Contains(word, help.Output, StringComparison.Ordinal));
        var version = await KevaProcess.RunAsync("--version");
        Assert.Equal(0, version.ExitCode);
        Assert.Matches(@"^\d+\.\d+\.\d+(-dev(\.\d{8}\.\d+)?)?(\+[0-9a-f]{7})?\n$", version.Output);
    }
}
