using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Keva.Node.Security;
using Keva.Node.Services.Access;

namespace Keva.Tests.Node.Services.Access;

public sealed class TokenTests(GuardedNode node) : IClassFixture<GuardedNode>
{
    [Fact]
    public async Task A_revoked_token_is_refused_and_ends_the_watches_that_were_opened_with_it()
    {
        using var made = await node.CreateAsync(node.SecretOf("admin"), "leaver", ["read:app/*"]);
        var secret = await GuardedNode.SecretInAsync(made);
        await GuardedNode.UntilAsync(async () =>
            (await node.SendWithAsync(secret, "GET", "/v1/storage/key/app/x")).StatusCode != HttpStatusCode.Unauthorized);
        using var watch = await node.SendWithAsync(secret, "GET", "/v1/storage/watch?prefix=app/");
        using var events = await watch.Content.ReadAsStreamAsync();

        using var revoked = await node.SendAsync("admin", "DELETE", "/v1/tokens/leaver");

        Assert.Equal(HttpStatusCode.NoContent, revoked.StatusCode);
        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            var buffer = new byte[1024];
            while (await events.ReadAsync(buffer, deadline.Token) > 0)
            {
            }
        });
        using var refused = await node.SendWithAsync(secret, "GET", "/v1/storage/key/app/x");
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
    }

    [Fact]
    public async Task A_token_expires_after_its_time_to_live()
    {
        using var made = await node.CreateAsync(node.SecretOf("admin"), "guest", ["read:app/*"], "300ms");
        var secret = await GuardedNode.SecretInAsync(made);

        await GuardedNode.UntilAsync(async () =>
            (await node.SendWithAsync(secret, "GET", "/v1/storage/key/app/x")).StatusCode == HttpStatusCode.NoContent);
        await GuardedNode.UntilAsync(async () =>
            (await node.SendWithAsync(secret, "GET", "/v1/storage/key/app/x")).StatusCode == HttpStatusCode.Unauthorized);
    }

    [Fact]
    public async Task Basic_authentication_takes_the_token_as_password_and_a_browser_gets_a_challenge()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/storage/key/app/x");
        request.Headers.Authorization = new AuthenticationHeaderValue(
            "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"anybody:{node.SecretOf("reader")}")));
        using var answer = await node.Alone.Client.SendAsync(request);
        using var navigation = new HttpRequestMessage(HttpMethod.Get, "/v1/storage/key/app/x");
        navigation.Headers.Add("Sec-Fetch-Mode", "navigate");
        using var refused = await node.Alone.Client.SendAsync(navigation);

        Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
        Assert.Equal("Basic", refused.Headers.WwwAuthenticate.Single().Scheme);
    }

    [Fact]
    public async Task The_bootstrap_secret_creates_only_the_first_token_or_one_rescue_token()
    {
        var bootstrap = await File.ReadAllTextAsync(AccessFiles.SecretPathIn(node.Alone.Directory));

        using var again = await node.CreateAsync(bootstrap, "second", ["admin"]);
        using var read = await node.SendWithAsync(bootstrap, "GET", "/v1/storage/key/app/x");

        Assert.Equal(HttpStatusCode.Forbidden, again.StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, read.StatusCode);

        // If the other tokens are lost, an operator who can write to the node's directory can enable the bootstrap token again.
        await File.WriteAllTextAsync(Path.Combine(node.Alone.Directory, AccessFiles.BootstrapAgainFile), "");
        using var mistake = await node.CreateAsync(bootstrap, "rescue", ["amdin"]);
        using var sameName = await node.CreateAsync(bootstrap, "admin", ["admin"]);
        Assert.Equal(HttpStatusCode.PreconditionFailed, sameName.StatusCode);
        using var rescue = await node.CreateAsync(bootstrap, "rescue", ["admin"]);
        Assert.Equal(HttpStatusCode.BadRequest, mistake.StatusCode);
        using var more = await node.CreateAsync(bootstrap, "more", ["admin"]);
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.Forbidden), (rescue.StatusCode, more.StatusCode));
        using var revoked = await node.SendAsync("admin", "DELETE", "/v1/tokens/rescue");
        Assert.Equal(HttpStatusCode.NoContent, revoked.StatusCode);
    }

    [Fact]
    public async Task The_last_admin_token_cannot_be_revoked()
    {
        using var refused = await node.SendAsync("admin", "DELETE", "/v1/tokens/admin");

        Assert.Equal(HttpStatusCode.PreconditionFailed, refused.StatusCode);
    }

    [Fact]
    public async Task Tokens_are_listed_without_their_secrets()
    {
        using var response = await node.SendAsync("admin", "GET", "/v1/tokens");
        var list = await response.Content.ReadAsStringAsync();

        Assert.Contains("""{"name":"writer","allow":["write:app/*","read:shared"],"created":""", list, StringComparison.Ordinal);
        Assert.Contains("\"by\":\"admin\"", list, StringComparison.Ordinal);
        Assert.DoesNotContain(TokenSecret.Prefix, list, StringComparison.Ordinal);
        Assert.DoesNotContain(TokenSecret.HashOf(node.SecretOf("writer")), list, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_session_id_of_a_lock_holder_is_shown_to_an_admin_and_masked_for_a_writer()
    {
        async Task<string> FieldAsync(string name, string target, string body, string field)
        {
            using var response = await node.SendAsync(name, "POST", target, body);
            using var json = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
            return json.RootElement.GetProperty(field).ToString();
        }

        var (ann, bob) = (await FieldAsync("writer", "/v1/sessions", "{}", "id"), await FieldAsync("writer", "/v1/sessions", "{}", "id"));
        await FieldAsync("writer", "/v1/locks/app/one", $$"""{"session":"{{ann}}"}""", "fence");
        await FieldAsync("writer", "/v1/locks/app/two", $$"""{"session":"{{ann}}"}""", "fence");
        await FieldAsync("writer", "/v1/locks/app/three", $$"""{"session":"{{bob}}"}""", "fence");
        var asker = await FieldAsync("writer", "/v1/sessions", "{}", "id");
        Task<string> HolderAsync(string name, string key) =>
            FieldAsync(name, "/v1/locks/app/" + key, $$"""{"session":"{{asker}}"}""", "holder");

        Assert.Equal(ann, await HolderAsync("admin", "one"));
        var seen = await HolderAsync("writer", "one");
        Assert.Equal(ann.Length, seen.Length);
        Assert.NotEqual(ann, seen);
        Assert.Equal(seen, await HolderAsync("writer", "two"));
        Assert.NotEqual(seen, await HolderAsync("writer", "three"));
    }

    [Theory]
    [InlineData("""{"name":"a"}""")]
    [InlineData("""{"name":"a","allow":[]}""")]
    [InlineData("""{"name":"a","allow":[null]}""")]
    [InlineData("""{"name":"a","allow":["read:"]}""")]
    [InlineData("""{"name":"a","allow":["Read:x"]}""")]
    [InlineData("""{"name":"","allow":["read:x"]}""")]
    [InlineData("""{"name":"a\nb","allow":["read:x"]}""")]
    [InlineData("""{"name":"a","allow":["read:x"],"ttl":"5"}""")]
    [InlineData("""{"name":"a","allow":["read:x"],"more":1}""")]
    [InlineData("""{"name":"a","name":"b","allow":["read:x"]}""")]
    [InlineData("nonsense")]
    public async Task An_invalid_token_request_gets_400(string body)
    {
        using var response = await node.SendAsync("admin", "POST", "/v1/tokens", body);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }
}
