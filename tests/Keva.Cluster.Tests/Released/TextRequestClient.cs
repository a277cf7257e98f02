using System.Net;
using System.Text;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>Sends requests that are written as a method, a path and a body. In them, @ stands for a prefix, and # for a session.</summary>
internal sealed class TextRequestClient(Uri node, string session) : IDisposable
{
    private readonly HttpClient http = new() { BaseAddress = node };

    public static async Task<TextRequestClient> OpenAsync(NodeUnderTest node)
    {
        var opened = await node.Client.SendAsync(HttpMethod.Post, "/v1/sessions", """{"ttl":"1h"}"""u8.ToArray());
        return new TextRequestClient(new Uri(node.Url), opened.Json.GetProperty("id").GetString()!);
    }

    /// <summary>Reads the body only of a refusal, because the body of a watch never ends.</summary>
    public async Task<Outcome> SendAsync(string request, string prefix)
    {
        var text = request.Replace("@", prefix, StringComparison.Ordinal).Replace("#", session, StringComparison.Ordinal);
        var parts = text.Split(' ', 3);
        using var message = new HttpRequestMessage(new HttpMethod(parts[0]), parts[1]);
        message.Content = parts is [_, _, var body] ? new ByteArrayContent(Encoding.UTF8.GetBytes(body)) : null;
        using var answer = await http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead);
        return new Outcome(answer.StatusCode, answer.IsSuccessStatusCode ? null : await answer.Content.ReadAsStringAsync());
    }

    public void Dispose() => http.Dispose();

    internal sealed record Outcome(HttpStatusCode Status, string? Error)
    {
        public bool IsSuccess => Error is null;
    }
}
