using System.Net;
using System.Text.Json;
using Keva.Node.Security;
using Keva.Node.Services.Access;
using Keva.Tests.Node.Http.OpenApi;

namespace Keva.Tests.Node.Services.Access;

/// <summary>The rights of requests without a token, from before the first token exists until the cluster refuses those requests.</summary>
public sealed class AnonymousRightsTests : IAsyncLifetime
{
    private const string Key = "/v1/storage/key/app/x";

    private readonly SingleNode node = new();
    private string admin = "";

    public ValueTask InitializeAsync() => node.InitializeAsync();

    public ValueTask DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task Anonymous_clients_keep_working_after_the_first_token_until_their_rights_are_removed()
    {
        using var watch = await SendAsync("GET", "/v1/storage/watch?prefix=app/");
        using var events = new StreamReader(await watch.Content.ReadAsStreamAsync());

        await BootstrapAsync("write:app/*", "metrics");

        foreach (var (method, target, body) in new[]
                 {
                     ("PUT", Key, "1"), ("GET", Key, null), ("GET", Key + "?consistency=stale", null),
                     ("GET", "/v1/storage/keys?prefix=app/", null), ("GET", "/v1/cluster", null), ("GET", "/metrics", null),
                     ("POST", "/v1/sessions", "{}"), ("POST", "/", """{"cmd":"set","key":"app/x","val":"2"}"""), ("DELETE", Key, null),
                 })
        {
            using var answer = await SendAsync(method, target, body);
            Assert.True(answer.IsSuccessStatusCode, $"{method} {target} is {(int)answer.StatusCode}");
        }

        while (await events.ReadLineAsync() is { } line && !line.Contains("app/x", StringComparison.Ordinal))
        {
        }

        // The watch began before the first token existed. It still ends when the anonymous rights are removed.
        using var ended = await SendAsync("PATCH", "/v1/tokens", """{"anonymous":[]}""", admin);
        Assert.Equal(HttpStatusCode.NoContent, ended.StatusCode);
        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            while (await events.ReadLineAsync(deadline.Token) is not null)
            {
            }
        });
        using var refused = await SendAsync("GET", Key);
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
    }

    [Fact]
    public async Task Without_anonymous_rights_the_first_token_ends_anonymous_reads_and_watches()
    {
        using var watch = await SendAsync("GET", "/v1/storage/watch");
        using var events = new StreamReader(await watch.Content.ReadAsStreamAsync());

        await BootstrapAsync();

        using var refused = await SendAsync("GET", Key);
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        await Assert.ThrowsAnyAsync<IOException>(async () => await events.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(20)));
    }

    [Theory]
    [InlineData("GET", "/v1/storage/key/other", "read:other")]
    [InlineData("PUT", "/v1/storage/key/other", "write:other")]
    [InlineData("GET", "/v1/storage/watch", "read:*")]
    [InlineData("GET", "/v1/dashboard/keys", "read:*")]
    [InlineData("POST", "/v1/locks/other", "write:other")]
    [InlineData("GET", "/v1/members", "observe")]
    [InlineData("GET", "/metrics", "metrics")]
    [InlineData("GET", "/v1/backup", "backup")]
    [InlineData("GET", "/v1/tokens", "admin")]
    public async Task A_refused_anonymous_request_gets_401_with_the_name_of_the_missing_right(string method, string target, string right)
    {
        await BootstrapAsync("write:app/*");

        using var refused = await SendAsync(method, target, method == "GET" ? null : """{"session":"00000000000000000000000000000001"}""");

        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        using var json = JsonDocument.Parse(await refused.Content.ReadAsStringAsync());
        Assert.Equal(right, json.RootElement.GetProperty("right").GetString());
        Assert.Contains("Send a token that has this right", json.RootElement.GetProperty("error").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_invalid_or_revoked_token_does_not_fall_back_to_the_anonymous_rights()
    {
        await BootstrapAsync("write:*");
        using var made = await SendAsync("POST", "/v1/tokens", """{"name":"ci","allow":["read:*"]}""", admin);
        var revoked = await GuardedNode.SecretInAsync(made);
        using var revocation = await SendAsync("DELETE", "/v1/tokens/ci", null, admin);
        Assert.Equal(HttpStatusCode.NoContent, revocation.StatusCode);

        foreach (var secret in new[] { revoked, TokenSecret.Create(), "nonsense" })
        {
            using var refused = await SendAsync("GET", Key, null, secret);
            Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        }

        foreach (var header in new[] { "", "Bearer", "Basic Og==", "Negotiate abc" })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, Key);
            request.Headers.TryAddWithoutValidation("Authorization", header);
            using var refused = await node.Client.SendAsync(request);
            Assert.True(refused.StatusCode == HttpStatusCode.Unauthorized, $"'{header}' is {(int)refused.StatusCode}");
        }
    }

    [Fact]
    public async Task A_token_named_anonymous_does_not_affect_the_anonymous_rights()
    {
        await BootstrapAsync();
        using var made = await SendAsync("POST", "/v1/tokens", """{"name":"anonymous","allow":["admin"]}""", admin);
        Assert.Equal(HttpStatusCode.OK, made.StatusCode);

        using var refused = await SendAsync("GET", Key);
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);

        // Revoking the token named "anonymous" does not change the rights of requests without a token.
        using var given = await SendAsync("PATCH", "/v1/tokens", """{"anonymous":["read:*"]}""", admin);
        using var revoked = await SendAsync("DELETE", "/v1/tokens/anonymous", null, admin);
        using var read = await SendAsync("GET", Key);
        Assert.All([given, revoked, read], answer => Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode));
    }

    [Theory]
    [InlineData("""{"anonymous":["admin"]}""", "cannot have the right 'admin'")]
    [InlineData("""{"anonymous":["backup"]}""", "cannot have the right 'backup'")]
    [InlineData("""{"anonymous":["read:"]}""", "a right is")]
    [InlineData("""{"anonymous":[null]}""", "'anonymous' must contain only strings")]
    [InlineData("""{"anonymous":null}""", "The body is")]
    [InlineData("""{}""", "The body is")]
    [InlineData("""{"anonymous":[],"more":1}""", "The body is")]
    [InlineData("nonsense", "The body is")]
    public async Task Invalid_anonymous_rights_are_refused_and_the_current_rights_stay(string body, string sentence)
    {
        await BootstrapAsync("read:*");

        using var refused = await SendAsync("PATCH", "/v1/tokens", body, admin);

        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        Assert.Contains(sentence, await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        using var read = await SendAsync("GET", Key);
        Assert.Equal(HttpStatusCode.NoContent, read.StatusCode);
    }

    [Fact]
    public async Task Anonymous_rights_require_a_first_token_and_survive_an_admin_rescue()
    {
        var founder = await File.ReadAllTextAsync(AccessFiles.SecretPathIn(node.Directory));
        using var early = await SendAsync("PATCH", "/v1/tokens", """{"anonymous":["read:*"]}""", founder);
        Assert.Equal(HttpStatusCode.Forbidden, early.StatusCode);
        await BootstrapAsync("read:*");
        using var late = await SendAsync("POST", "/v1/tokens", """{"name":"ci","allow":["read:*"],"anonymous":["write:*"]}""", admin);
        Assert.Equal(HttpStatusCode.BadRequest, late.StatusCode);

        await File.WriteAllTextAsync(Path.Combine(node.Directory, AccessFiles.BootstrapAgainFile), "");
        using var rescue = await SendAsync("POST", "/v1/tokens", """{"name":"rescue","allow":["admin"]}""", founder);

        Assert.Equal(HttpStatusCode.OK, rescue.StatusCode);
        using var list = await SendAsync("GET", "/v1/tokens", null, admin);
        Assert.Contains("""],"anonymous":["read:*"]}""", await list.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_record_of_anonymous_rights_has_no_hash_so_that_it_is_no_token()
    {
        using var record = JsonDocument.Parse(AccessToken.Anonymous(new AccessRights(["write:*"]), DateTimeOffset.UtcNow, "admin").Write());

        Assert.Equal(JsonValueKind.Null, record.RootElement.GetProperty("hash").ValueKind);
    }

    [Fact]
    public void Only_the_1000_most_recent_anonymous_client_addresses_are_kept()
    {
        var clock = new SettableClock();
        var clients = new AnonymousClients(clock);
        for (var i = 0; i < 1100; i++)
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            clients.Record(new IPAddress(i + 1));
            clients.Record(IPAddress.Loopback);
        }

        var remembered = clients.Current;
        Assert.Equal((2200, 1000), (clients.Requests, remembered.Count));
        Assert.Contains(new AnonymousClient(IPAddress.Loopback, 1100, clock.GetUtcNow()), remembered.Take(2));
        Assert.DoesNotContain(remembered, client => client.Address.Equals(new IPAddress(1)));
    }

    private async Task BootstrapAsync(params string[] anonymous)
    {
        var body = new Dictionary<string, object> { ["name"] = "admin", ["allow"] = new[] { "admin" } };
        if (anonymous.Length > 0)
        {
            body["anonymous"] = anonymous;
        }

        var founder = await File.ReadAllTextAsync(AccessFiles.SecretPathIn(node.Directory));
        using var made = await SendAsync("POST", "/v1/tokens", JsonSerializer.Serialize(body), founder);
        admin = await GuardedNode.SecretInAsync(made);
    }

    private Task<HttpResponseMessage> SendAsync(string method, string target, string? body = null, string secret = "") =>
        GuardedNode.SendWithAsync(node.Client, secret, method, target, body);
}
