using System.Net;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Tests.Node.Telemetry;

namespace Keva.Cluster.Tests.Security;

/// <summary><c>keva token</c>, as an operator uses it.</summary>
public sealed class TokenCommandTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Token_create_writes_a_new_private_file_or_creates_no_token()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        using var files = new TemporaryDirectory();
        var (file, taken) = (files.Sub("admin.token"), files.WriteFile("taken", "mine"));
        string[] first =
            ["token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory, "--output"];

        foreach (var path in new[] { taken, files.Sub("nowhere/admin.token"), files.Path })
        {
            var refused = await node.OperateAsync([.. first, path]);
            Assert.Equal(1, refused.ExitCode);
            Assert.EndsWith("; no token was created", Assert.Single(refused.ErrorLines), StringComparison.Ordinal);
        }

        Assert.Equal("mine", await File.ReadAllTextAsync(taken));
        var made = await node.OperateAsync([.. first, file]);
        Assert.Equal((0, $"{file} has the token 'admin'\n"), (made.ExitCode, made.Output));
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        }

        // The node refuses the name, and the file that was made for the token goes away.
        var second = files.Sub("second.token");
        var again = await node.OperateAsync("token", "create", "admin", "--allow", "admin", "--output", second, "--token-file", file);
        Assert.NotEqual(0, again.ExitCode);
        Assert.False(File.Exists(second));
    }

    [Fact]
    public async Task Among_several_addresses_the_bootstrap_finds_the_node_of_the_directory()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 2);

        var result = await KevaProcess.RunAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", cluster.Nodes[1].DataDirectory,
            "--address", string.Join(',', cluster.Nodes.Select(node => node.Url)));

        Assert.Equal((0, ""), (result.ExitCode, result.Errors));
    }

    [Fact]
    public async Task A_token_may_come_from_the_file_of_a_variable_or_from_the_first_line_of_the_input()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        using var files = new TemporaryDirectory();
        foreach (var unusable in new[] { files.Sub("missing"), files.WriteFile("empty", ""), files.Path })
        {
            var warned = await RunAsync(unusable, "", "set", "a", "without a token");
            Assert.Equal(0, warned.ExitCode);
            Assert.Contains("ignoring KEVA_TOKEN_FILE: ", warned.Errors, StringComparison.Ordinal);
        }

        var token = (await node.DoAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory)).Trim();
        var (file, missing) = (files.WriteFile("token", token + "\n"), files.Sub("missing"));

        Assert.Equal(0, (await RunAsync(missing, $"\uFEFF{token}\r\nthe value", "set", "a", "-", "--token-file", "-")).ExitCode);
        Assert.Equal("the value", (await RunAsync(file, "", "get", "a")).Output);
        Assert.Contains("KEVA_TOKEN_FILE: ", (await RunAsync(missing, "", "get", "a")).Errors, StringComparison.Ordinal);
        foreach (var input in new[] { "", "two words", new string('x', 5000) })
        {
            var refused = await RunAsync(file, input, "get", "a", "--token-file", "-");
            Assert.Equal(2, refused.ExitCode);
            Assert.Contains("the standard input has no valid token", refused.Errors, StringComparison.Ordinal);
        }

        Task<ProgramResult> RunAsync(string variable, string input, params string[] arguments) => KevaProcess.RunAsync(
            ["kv", .. arguments, "--address", node.Url],
            Encoding.UTF8.GetBytes(input),
            new Dictionary<string, string> { ["KEVA_TOKEN_FILE"] = variable });
    }

    [Fact]
    public async Task A_client_sees_only_the_spaces_that_it_may_read_and_cannot_restore_or_rebuild_them()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await cluster.CreateSpacesAsync("app/", "secret/");
        var admin = await node.DoAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory,
            "--anonymous", "write:app/*");

        Assert.Equal("app/", Assert.Single(await node.SpacesAsync()).GetProperty("prefix").GetString());
        Assert.DoesNotContain("secret/", (await node.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Text, StringComparison.Ordinal);
        Assert.Equal(401, (int)(await node.Client.SendAsync(HttpMethod.Put, "/v1/restore/app/", [])).Status);
        Assert.Equal(401, (int)(await node.Client.SendAsync(HttpMethod.Post, "/v1/spaces/app/", [])).Status);
        node.Client.Token = admin.Trim();
        Assert.Equal(2, (await node.SpacesAsync()).Length);
    }

    [Fact]
    public async Task The_token_command_shows_and_changes_anonymous_rights()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        using var files = new TemporaryDirectory();
        var file = files.Sub("admin.token");
        var made = await node.OperateAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory,
            "--anonymous", "write:app/*", "--anonymous", "metrics", "--output", file);
        Assert.True(made.ExitCode == 0, made.Errors);
        using var admin = new NodeClient(node.Url) { Token = (await File.ReadAllTextAsync(file)).Trim() };
        var before = await CountAsync();
        Assert.True((await node.Client.SetAsync("app/x", "1")).IsSuccess);
        Assert.True((await admin.SetAsync("app/y", "1")).IsSuccess);
        Assert.Equal(before + 1, await CountAsync());

        async Task<double> CountAsync() =>
            PrometheusParser.Parse((await admin.SendAsync(HttpMethod.Get, "/metrics")).Text)["keva_http_anonymous_requests_total"].Value();

        async Task<string> SaysAsync(params string[] options)
        {
            var result = await node.OperateAsync(["token", "anonymous", .. options, "--token-file", file]);
            Assert.True(result.ExitCode == 0, result.Errors);
            return result.Output.TrimEnd('\n');
        }

        Assert.Equal("requests without a token may: write:app/* metrics", await SaysAsync());
        Assert.Equal("requests without a token may: read:*", await SaysAsync("--allow", "read:*"));
        Assert.Equal(HttpStatusCode.Unauthorized, (await node.Client.SetAsync("app/x", "2")).Status);
        Assert.Equal("1", (await node.Client.GetAsync("app/x")).Text);
        Assert.Equal("requests without a token are refused", await SaysAsync("--none"));
        Assert.Equal("requests without a token are refused", await SaysAsync());
        Assert.Equal(HttpStatusCode.Unauthorized, (await node.Client.GetAsync("app/x")).Status);
    }

    [Theory]
    [InlineData("--anonymous works only with --bootstrap", "create", "ci", "--allow", "read:*", "--anonymous", "read:*")]
    [InlineData("--allow and --none exclude each other", "anonymous", "--allow", "read:*", "--none")]
    public async Task Conflicting_token_options_are_refused(string sentence, params string[] arguments)
    {
        var refused = await KevaProcess.RunAsync(["token", .. arguments]);

        Assert.Equal(2, refused.ExitCode);
        Assert.Contains(sentence, Assert.Single(refused.ErrorLines), StringComparison.Ordinal);
    }
}
