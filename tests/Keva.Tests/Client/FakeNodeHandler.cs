using System.Net;
using System.Text;
using Keva.Client;

namespace Keva.Tests.Client;

/// <summary>A fake HTTP handler that answers instead of real nodes.</summary>
internal sealed class FakeNodeHandler(Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> answer) : HttpMessageHandler
{
    /// <summary>The members that the client finds, as JSON.</summary>
    public string Members { get; set; } = "[]";

    public static HttpResponseMessage Node(HttpContent content) =>
        new() { Content = content, Headers = { { "Keva-Node", "host1" }, { "ETag", "\"7\"" }, { "Keva-Command-Version", "16" } } };

    public static HttpResponseMessage Json(string json) => Node(new StringContent(json, Encoding.UTF8, "application/json"));

    public static HttpResponseMessage Refusal(HttpStatusCode status, string code) =>
        new(status) { Content = new StringContent($$"""{"error":"refused","code":"{{code}}"}"""), Headers = { { "Keva-Node", "host1" } } };

    public static HttpResponseMessage Overloaded()
    {
        var refusal = Refusal(HttpStatusCode.TooManyRequests, "busy");
        refusal.Content = new StringContent("""{"error":"refused","code":"busy","reason":"overloaded"}""");
        return refusal;
    }

    /// <param name="addresses">The addresses of the nodes.</param>
    /// <param name="clock">The client's clock; the system's by default.</param>
    /// <param name="timeout">For how long the client waits for an answer. The default is more than a busy machine needs.</param>
    public KevaClient CreateClient(string addresses = "http://host1:3800", TimeProvider? clock = null, TimeSpan? timeout = null) =>
        new(
            new KevaClientOptions
            {
                Addresses = addresses,
                Handler = this,
                Timeout = timeout ?? TimeSpan.FromSeconds(clock is null ? 30 : 2),
            },
            clock ?? TimeProvider.System);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = request.RequestUri!.AbsolutePath == "/v1/cluster"
            ? Json($$"""{"cluster":"c","cluster_id":"ours","node":"host1","ready":true,"members":{{Members}}}""")
            : await answer(request, cancellationToken);
        if (response.Headers.Contains("Keva-Node") && !response.Headers.Contains("Keva-Cluster"))
        {
            response.Headers.Add("Keva-Cluster", "ours");
        }

        return response;
    }
}
