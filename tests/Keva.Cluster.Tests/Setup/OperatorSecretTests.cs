using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Keva.Cli.Commands.Setup;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Setup;

public sealed class OperatorSecretTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly PlannedNode planned = PlannedNode.From(FormattableString.Invariant($"db1,127.0.0.1:{FreePorts.NextRange(1)}"));
    private readonly OperatorFolder folder;
    private readonly string secret;

    public OperatorSecretTests()
    {
        ClusterFolders.Create(directory.Sub("prod"), "keva", [planned], etcdPort: null);
        folder = new OperatorFolder(directory.Sub("prod/operator"));
        secret = File.ReadAllText(folder.SecretFile).Trim();
    }

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task The_secret_creates_one_token_and_stays_void_after_that_token_expires_and_after_a_restart()
    {
        await using (Start())
        {
            await WaitForStatusAsync(secret, 401);
            Assert.Equal(401, await AskAsync(token: null, "/metrics"));
            Assert.Equal(401, await AskAsync(secret, "/v1/cluster/upgrade", "{}"));
            Assert.Equal(400, await CreateAsync("weak", "keva_1234"));
            Assert.Equal(400, await CreateAsync("same", secret));

            string[] tokens = [.. Enumerable.Range(0, 8).Select(_ => NewToken())];
            var statuses = await Task.WhenAll(tokens.Select(token => CreateAsync(token[^8..], token, ttl: "1s")));
            Assert.Single(statuses, status => status == 200);
            await WaitForStatusAsync(tokens[Array.IndexOf(statuses, 200)], 401);
            Assert.Equal(401, await CreateAsync("late", NewToken()));
        }

        directory.WriteFile("data/bootstrap-again", "");
        await using (Start())
        {
            await WaitForStatusAsync(secret, 401);
            Assert.Equal(401, await CreateAsync("late", NewToken()));
        }
    }

    [Fact]
    public async Task A_login_that_never_got_its_answer_succeeds_when_it_is_repeated()
    {
        string[] login = ["login", directory.Sub("prod/operator")];
        await using (var interrupted = KevaProcess.Start(login))
        {
            await Eventually.BecomesTrueAsync(() => interrupted.Errors.Contains("waiting", StringComparison.Ordinal), "the login waits");
        }

        // The interrupted login's request arrives after all.
        var token = (await File.ReadAllTextAsync(folder.TokenFile)).Trim();
        await using var node = Start();
        await WaitForStatusAsync(token, 401);
        Assert.Equal(200, await CreateAsync("admin", token));

        var result = await KevaProcess.RunAsync(login);

        Assert.True(result.ExitCode == 0, result.Errors);
        Assert.False(File.Exists(folder.SecretFile));
        Assert.Equal(200, await AskAsync((await File.ReadAllTextAsync(folder.TokenFile)).Trim(), "/v1/tokens"));
        Assert.DoesNotContain(token, node.Errors + result.Output, StringComparison.Ordinal);
    }

    private static string NewToken() => "keva_" + RandomNumberGenerator.GetHexString(43);

    // The hash alone must close the node.
    private KevaProcess Start() => KevaProcess.Start(
    [
        "start", "--config-file", directory.Sub("prod/db1/keva.toml"), "--working-directory", directory.Sub("data"),
        "--set", "security.tokens=off", "--set", $"backup.directory={directory.Path}", "--set", "http.request-timeout=60s",
    ]);

    private Task WaitForStatusAsync(string token, int status) =>
        Eventually.BecomesTrueAsync(async () => await AskAsync(token, "/v1/tokens") == status, $"the node answers {status}");

    private Task<int> CreateAsync(string name, string token, string ttl = "1d") =>
        AskAsync(secret, "/v1/tokens", $$"""{"name":"{{name}}","allow":["admin"],"ttl":"{{ttl}}","token":"{{token}}"}""");

    private async Task<int> AskAsync(string? token, string path, string? body = null)
    {
        using var client = new HttpClient(new ClientSide { AuthorityFile = folder.Certificates.AuthorityFile }.CreateHandler());
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, $"https://{planned.User}{path}");
        request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await client.SendAsync(request);
        return (int)response.StatusCode;
    }
}
