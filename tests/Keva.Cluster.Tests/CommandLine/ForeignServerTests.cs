using System.Net;
using System.Net.Sockets;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>How commands handle servers that are not Keva nodes, and the different ways to reach a node.</summary>
public sealed class ForeignServerTests
{
    private const string Node = "Keva-Node: host1\r\n";

    [Fact]
    public async Task Every_command_rejects_a_response_from_a_server_that_is_not_Keva()
    {
        await using var server = new StubHttpServer("""{"revision":1,"leader":"host1","members":[],"contacted":1}""");
        foreach (var words in ProgramCommands.ThatAskNodes(server.Url))
        {
            await AssertReportsAsync(server, "", [.. words]);
        }
    }

    [Theory]
    [InlineData("<html>welcome</html>", "200 OK", "")]
    [InlineData("", "204 No Content", "")]
    [InlineData("", "302 Found", " (302 Found)")]
    [InlineData("""{"error":"there is no such key","code":"not_found"}""", "404 Not Found", " (404 Not Found)")]
    [InlineData("", "502 Bad Gateway", " (502 Bad Gateway)")]
    public async Task Get_never_prints_the_response_of_a_foreign_server_as_a_value(string body, string status, string shown)
    {
        await using var server = new StubHttpServer(body, status);
        await AssertReportsAsync(server, shown, "kv", "get", "a", "--address", server.Url);
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")]
    public async Task Requests_to_the_local_machine_bypass_the_proxy(string host)
    {
        await using var proxy = new StubHttpServer("from the proxy", headers: Node);
        await using var node = new StubHttpServer("from the node", headers: Node);
        var port = new Uri(node.Url).Port;

        var result = await RunBehindAsync(proxy, "kv", "get", "a", "--address", $"http://{host}:{port}");

        Assert.Equal(("from the node", ""), (result.Output, result.Errors));
        Assert.Empty(proxy.Requests);
    }

    [Fact]
    public async Task Remote_requests_use_the_proxy_and_errors_name_the_proxy()
    {
        await using var proxy = new StubHttpServer("from the proxy", headers: Node);
        Assert.Equal("from the proxy", (await RunBehindAsync(proxy, "kv", "get", "a", "--address", "http://keva.invalid")).Output);

        await using var refusing = new StubHttpServer("", "503 Service Unavailable");
        var result = await RunBehindAsync(refusing, "kv", "get", "a", "--address", "http://keva.invalid");
        Assert.Equal(1, result.ExitCode);
        Assert.Equal(
            "keva: the server at http://keva.invalid/ is not a Keva node (503 Service Unavailable), through the proxy "
            + $"{refusing.Authority} (to avoid the proxy, set no_proxy=keva.invalid in the environment); is --address right?",
            Assert.Single(result.ErrorLines));
    }

    [Fact]
    public async Task A_command_skips_a_hung_address_and_uses_the_next()
    {
        using var hanging = new TcpListener(IPAddress.Loopback, 0);
        hanging.Start();
        await using var node = new StubHttpServer("hello", headers: Node);

        var result = await KevaProcess.RunAsync("kv", "get", "a", "--address", $"http://{hanging.LocalEndpoint},{node.Url}");

        Assert.Equal(("hello", ""), (result.Output, result.Errors));
    }

    [Theory]
    [InlineData("/keva")]
    [InlineData("/keva/")]
    public async Task A_path_in_the_address_prefixes_the_request_path(string path)
    {
        await using var gateway = new StubHttpServer("hello", headers: Node);

        Assert.Equal("hello", (await KevaProcess.RunAsync("kv", "get", "../a b", "--address", gateway.Url + path)).Output);

        Assert.Equal("GET /keva/v1/storage/key/..%2Fa%20b HTTP/1.1", Assert.Single(gateway.Requests));
    }

    [Theory]
    [InlineData("http://127.0.0.1:9/?consistency=stale")]
    [InlineData("http://127.0.0.1:9/#a")]
    [InlineData("http://user:secret@127.0.0.1:9")]
    [InlineData("ftp://127.0.0.1:9")]
    [InlineData("127.0.0.1:9/path")]
    public async Task An_address_with_unsupported_URL_parts_is_refused(string address)
    {
        var result = await KevaProcess.RunAsync("kv", "get", "a", "--address", address);

        Assert.Equal(2, result.ExitCode);
        Assert.Equal(
            $"keva: '{address}' is not the URL of a node; it must look like http://127.0.0.1:3800", Assert.Single(result.ErrorLines));
    }

    private static async Task AssertReportsAsync(StubHttpServer server, string shown, params string[] words)
    {
        var result = await KevaProcess.RunAsync(words);

        Assert.Equal(1, result.ExitCode);
        Assert.Equal($"keva: the server at {server.Url}/ is not a Keva node{shown}; is --address right?", Assert.Single(result.ErrorLines));
    }

    private static Task<ProgramResult> RunBehindAsync(StubHttpServer proxy, params string[] arguments) =>
        KevaProcess.RunAsync(
            arguments,
            environment: new Dictionary<string, string>(StringComparer.Ordinal) { ["http_proxy"] = proxy.Url, ["no_proxy"] = "" });
}
