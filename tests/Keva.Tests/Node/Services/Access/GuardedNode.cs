using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Keva.Node.Services.Access;
using Keva.Tests.Node.Http.OpenApi;

namespace Keva.Tests.Node.Services.Access;

/// <summary>A real node that requires tokens, and a client for each kind of token.</summary>
public sealed class GuardedNode : IAsyncLifetime
{
    private static readonly (string Name, string[] Allow)[] Kinds =
    [
        ("operator", ["operate"]),
        ("observer", ["observe"]),
        ("scraper", ["metrics"]),
        ("archiver", ["backup"]),
        ("reader", ["read:app/*"]),
        ("writer", ["write:app/*", "read:shared"]),
    ];

    private readonly SingleNode alone = new();
    private readonly Dictionary<string, string> secrets = new(StringComparer.Ordinal) { [""] = "" };

    internal SingleNode Alone => alone;

    public async ValueTask InitializeAsync()
    {
        await alone.InitializeAsync();
        using var made = await CreateAsync(await File.ReadAllTextAsync(AccessFiles.SecretPathIn(alone.Directory)), "admin", ["admin"]);
        secrets["admin"] = await SecretInAsync(made);
        foreach (var (name, allow) in Kinds)
        {
            using var answer = await CreateAsync(secrets["admin"], name, allow);
            secrets[name] = await SecretInAsync(answer);
        }

        // Wait until the node has learned of the new tokens, in the same way as any other node.
        await UntilAsync(async () => (int)(await SendAsync("writer", "GET", "/v1/storage/key/app/x")).StatusCode == 204);
    }

    public ValueTask DisposeAsync() => alone.DisposeAsync();

    internal string SecretOf(string name) => secrets[name];

    internal static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        while (!await condition())
        {
            deadline.Token.ThrowIfCancellationRequested();
            await Task.Yield();
        }
    }

    internal Task<HttpResponseMessage> CreateAsync(string secret, string name, string[] allow, string? ttl = null) => SendWithAsync(
        secret,
        "POST",
        "/v1/tokens",
        JsonSerializer.Serialize(ttl is null
            ? new Dictionary<string, object> { ["name"] = name, ["allow"] = allow }
            : new Dictionary<string, object> { ["name"] = name, ["allow"] = allow, ["ttl"] = ttl }));

    internal static async Task<string> SecretInAsync(HttpResponseMessage response)
    {
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == HttpStatusCode.OK, body);
        using var json = JsonDocument.Parse(body);
        return json.RootElement.GetProperty("token").GetString()!;
    }

    /// <param name="name">The name of the token to send; empty for no token.</param>
    internal Task<HttpResponseMessage> SendAsync(string name, string method, string target, string? body = null) =>
        SendWithAsync(secrets[name], method, target, body);

    internal Task<HttpResponseMessage> SendWithAsync(string secret, string method, string target, string? body = null) =>
        SendWithAsync(alone.Client, secret, method, target, body);

    internal static async Task<HttpResponseMessage> SendWithAsync(
        HttpClient client, string secret, string method, string target, string? body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        request.Headers.Authorization = secret.Length == 0 ? null : new AuthenticationHeaderValue("Bearer", secret);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        return await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
