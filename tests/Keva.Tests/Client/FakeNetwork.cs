using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Keva.Client;

namespace Keva.Tests.Client;

/// <summary>Imitates hosts with nodes of several clusters, and one name. A host without a node swallows all packets.</summary>
internal sealed class FakeNetwork : HttpMessageHandler
{
    public ManualTime Time { get; } = new();

    /// <summary>The id of the cluster at each host; null if the host refuses connections.</summary>
    public ConcurrentDictionary<string, string?> Clusters { get; } = new(StringComparer.Ordinal);

    public string[] Members { get; set; } = ["given", "member"];

    /// <summary>The addresses of every name; null to leave names to this handler.</summary>
    public string[]? Addresses { get; set; }

    public ConcurrentQueue<HttpRequestMessage> Requests { get; } = new();

    /// <summary>The hosts that have served a call.</summary>
    public ConcurrentQueue<string> Served { get; } = new();

    /// <summary>Answers the calls of the application.</summary>
    public Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> Answer { get; set; } = (_, _) => SucceedAsync();

    public static Task<HttpResponseMessage> SucceedAsync() => Task.FromResult(FakeNodeHandler.Json("""{"revision":1,"id":"1"}"""));

    public static async Task<HttpResponseMessage> HangAsync(CancellationToken cancellation)
    {
        var never = new TaskCompletionSource<HttpResponseMessage>();
        using var registration = cancellation.Register(() => never.SetCanceled(cancellation));
        return await never.Task;
    }

    public KevaClient CreateClient(string address = "http://given:3800", double seconds = 15, bool discovers = true) => new(
        new KevaClientOptions
        {
            Addresses = address,
            Handler = this,
            Timeout = TimeSpan.FromSeconds(seconds),
            DiscoverMembers = discovers,
            Runtime = new FakeRuntime(this),
        });

    /// <summary>Lets this much time pass. Without a synchronization context, the client's timers do their work meanwhile.</summary>
    public Task<T> WithinAsync<T>(double seconds, Task<T> call)
    {
        Time.Advance(TimeSpan.FromSeconds(seconds));
        return call.WaitAsync(TimeSpan.FromSeconds(30));
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Requests.Enqueue(request);
        var url = request.RequestUri!;
        if (!Clusters.TryGetValue(url.Host, out var id))
        {
            return await HangAsync(cancellationToken);
        }

        var members = Members.Select(
            name => new { id = name, name, role = "voter", status = "up", http_address = $"{name}:3800", tls = "off" });
        var response = url.AbsolutePath switch
        {
            _ when id is null => throw new HttpRequestException(HttpRequestError.ConnectionError, "refused"),
            _ when request.Headers.TryGetValues("Keva-Expected-Cluster", out var expected) && expected.Single() != id =>
                FakeNodeHandler.Refusal(HttpStatusCode.MisdirectedRequest, "wrong_cluster"),
            "/v1/cluster" => FakeNodeHandler.Json(JsonSerializer.Serialize(new { cluster_id = id, ready = true, members })),
            "/health/ready" => FakeNodeHandler.Json("{}"),
            _ => await ServeAsync(request, cancellationToken),
        };
        response.Headers.Add("Keva-Cluster", id);
        return response;
    }

    private Task<HttpResponseMessage> ServeAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        Served.Enqueue(request.RequestUri!.Host);
        return Answer(request, cancellation);
    }

    private sealed class FakeRuntime(FakeNetwork network) : ClientRuntime(network.Time)
    {
        public override bool ResolvesForHandler => network.Addresses is not null;

        public override Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) =>
            Task.FromResult(Array.ConvertAll(network.Addresses!, IPAddress.Parse));
    }
}
