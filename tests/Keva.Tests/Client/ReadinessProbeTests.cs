using System.Collections.Concurrent;
using System.Net;
using Keva.Client;
using Keva.Client.Requests;

namespace Keva.Tests.Client;

/// <summary>When the client leaves a node. Without xUnit's synchronization context, the probes run inside the clock's Advance.</summary>
public sealed class ReadinessProbeTests
{
    private const string Five = "http://host1:3800,http://host2:3800,http://host3:3800,http://host4:3800,http://host5:3800";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);

    private readonly ManualTime time = new();
    private readonly ConcurrentQueue<HttpRequestMessage> requests = new();
    private int probes;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_write_skips_two_bad_nodes_and_keeps_its_idempotency_key(bool areSilent) => Task.Run(async () =>
    {
        using var nodes = TwoBadNodes(areSilent);
        await using var keva = nodes.CreateClient(Five, time, CallTimeout);

        var write = keva.TrySetAsync("a", "1", ifRevision: 0);
        time.Advance(TimeSpan.FromSeconds(1.5));

        Assert.Equal(1, await write.WaitAsync(Deadline));
        Assert.Equal(["host1", "host3"], requests.Select(request => request.RequestUri!.Host));
        Assert.Single(requests.SelectMany(request => request.Headers.GetValues("Idempotency-Key")).Distinct(StringComparer.Ordinal));
    });

    [Fact]
    public Task A_long_poll_that_moves_waits_only_for_the_rest_of_its_time() => Task.Run(async () =>
    {
        using var nodes = TwoBadNodes(areSilent: false);
        await using var keva = nodes.CreateClient(Five, time, CallTimeout);

        var wait = keva.WaitForChangeAsync("a", 0, TimeSpan.FromSeconds(60));
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.True(await wait.WaitAsync(Deadline));
        Assert.Equal(["?wait=60000ms", "?wait=59000ms"], requests.Select(request => request.RequestUri!.Query));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(700)]
    [InlineData(2900)]
    public Task If_all_nodes_are_slow_alike_no_request_is_repeated_and_the_probes_are_shared(int probeMilliseconds) => Task.Run(async () =>
    {
        using var nodes = new FakeNodeHandler(async (request, cancellation) =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(RecordIsProbe(request) ? probeMilliseconds : 2900), time, cancellation);
            return FakeNodeHandler.Json("""{"revision":1}""");
        });
        await using var keva = nodes.CreateClient(Five, time, CallTimeout);
        var tooLargeToShare = new byte[20_000];

        var writes = Task.WhenAll(Enumerable.Range(0, 64).Select(_ => keva.TrySetAsync("a", tooLargeToShare, ifRevision: 0)));
        time.Advance(TimeSpan.FromMilliseconds(2900));

        await writes.WaitAsync(Deadline);
        Assert.Equal(64, requests.Count);
        Assert.InRange(probes, 1, 10);
    });

    [Theory]
    [InlineData(504, false, false)]
    [InlineData(504, true, true)]
    [InlineData(503, false, true)]
    [InlineData(429, true, false)]
    public void A_command_repeats_a_write_only_if_it_cannot_apply_twice(int status, bool hasKey, bool isRepeated)
    {
        var key = hasKey ? new IdempotencyKeySource(ClientRuntime.System).Next() : (IdempotencyToken?)null;
        var request = new NodeRequest("write", HttpMethod.Post, "/") { Idempotency = key };

        Assert.Equal(isRepeated, new NodeFailure(new("any", "refused") { Status = status }, TimeSpan.Zero).IsSafeElsewhere(request));
    }

    [Theory]
    [InlineData(HttpStatusCode.InternalServerError, false)]
    [InlineData(HttpStatusCode.ServiceUnavailable, false)]
    [InlineData(HttpStatusCode.BadGateway, false)]
    [InlineData(HttpStatusCode.GatewayTimeout, false)]
    [InlineData(HttpStatusCode.NotFound, true)]
    public async Task A_command_does_not_repeat_a_change_that_a_proxy_may_have_passed_on(HttpStatusCode status, bool isRepeated)
    {
        var node = new NodeEndpoint(new Uri("http://host1:3800"), new ExpectedCluster(time), isGiven: true);
        var request = new NodeRequest("event", HttpMethod.Post, "/");
        using var proxy = new FakeNodeHandler((_, _) => Task.FromResult(new HttpResponseMessage(status)));
        using var connections = new NodeConnections(
            ClientSettings.Resolve(new KevaClientOptions { Addresses = node.Url.OriginalString, Handler = proxy }));

        var cause = await Assert.ThrowsAsync<HttpRequestException>(
            () => connections.SendAsync(node, request, CallTimeout, CancellationToken.None).AsTask());

        Assert.Equal(isRepeated, NodeFailure.Of(node, cause, CallTimeout).IsSafeElsewhere(request));
    }

    private FakeNodeHandler TwoBadNodes(bool areSilent) => new(async (request, cancellation) =>
    {
        var isProbe = RecordIsProbe(request);
        if (request.RequestUri!.Host is not ("host1" or "host2"))
        {
            return FakeNodeHandler.Json("""{"revision":1}""");
        }

        await Task.Delay(isProbe && !areSilent ? 0 : Timeout.Infinite, cancellation);
        return FakeNodeHandler.Refusal(HttpStatusCode.ServiceUnavailable, "no_leader");
    });

    private bool RecordIsProbe(HttpRequestMessage request)
    {
        if (request.RequestUri!.AbsolutePath == "/health/ready")
        {
            Interlocked.Increment(ref probes);
            return true;
        }

        requests.Enqueue(request);
        return false;
    }
}
