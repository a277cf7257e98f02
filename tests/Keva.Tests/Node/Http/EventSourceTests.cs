using System.Net.ServerSentEvents;
using System.Text.Json;
using Keva.Node.Gateway;
using Keva.Node.Http.Routes.Cluster;

namespace Keva.Tests.Node.Http;

/// <summary>The streams of events, for a client that sends the headers of a browser's <c>EventSource</c>.</summary>
public sealed class EventSourceTests : IAsyncLifetime
{
    private const string Accept = "Accept: text/event-stream\r\n";
    private const string NoCache = "Cache-Control: no-cache\r\n";
    private const string Browser = "User-Agent: Mozilla/5.0\r\n";
    private const string Watch = "/v1/storage/watch";

    private readonly ScriptedClusterEvents events = new();
    private TestGateway gateway = null!;

    public async ValueTask InitializeAsync() =>
        gateway = await TestGateway.StartAsync(moreRoutes: [new ClusterEventsEndpoint(events).Route]);

    public async ValueTask DisposeAsync() => await gateway.DisposeAsync();

    [Theory]
    [InlineData(KevaError.Joining, "joining")]
    [InlineData(KevaError.NotReady, "not_ready")]
    [InlineData(KevaError.NoLeader, "no_leader")]
    [InlineData(KevaError.Stopping, "stopping")]
    [InlineData(KevaError.Busy, "busy")]
    public async Task A_temporary_refusal_is_a_stream_that_ends_without_an_empty_line(KevaError error, string code)
    {
        gateway.Service.Failure = new KevaFailure(error, "Not now.");

        var answer = await gateway.SendAsync("GET", Watch, Accept + NoCache + Browser);

        Assert.Equal((200, "text/event-stream", $": {code}\n"), (answer.Status, answer.Headers["content-type"], answer.Text));
        Assert.Equal("no-store", answer.Headers["cache-control"]);
    }

    [Theory]
    [InlineData(KevaError.BadRequest, 400)]
    [InlineData(KevaError.Unauthenticated, 401)]
    [InlineData(KevaError.Forbidden, 403)]
    [InlineData(KevaError.Compacted, 410)]
    public async Task A_lasting_refusal_keeps_its_status(KevaError error, int status)
    {
        gateway.Service.Failure = new KevaFailure(error, "Never.");

        Assert.Equal(status, (await gateway.SendAsync("GET", Watch, Accept + NoCache + Browser)).Status);
    }

    [Theory]
    [InlineData(Watch, "")]
    [InlineData(Watch, Accept + Browser)]
    [InlineData(Watch, NoCache + Browser)]
    [InlineData(Watch, Accept + NoCache)]
    [InlineData("/v1/storage/key/a", Accept + NoCache + Browser)]
    public async Task Other_clients_and_other_routes_get_503(string path, string headers)
    {
        gateway.Service.Failure = new KevaFailure(KevaError.NotReady, "Not now.");

        Assert.Equal(503, (await gateway.SendAsync("GET", path, headers)).Status);
    }

    [Fact]
    public async Task Every_change_has_an_id_and_the_last_change_of_a_revision_has_the_revision()
    {
        using var response = await OpenAsync(Watch);

        await SetTogetherAsync("a");
        await SetTogetherAsync("b", "c", "d");

        Assert.Equal([("a", "1"), ("b", "1.1"), ("c", "1.2"), ("d", "2")], await ReadChangesAsync(response, 4));
    }

    [Fact]
    public async Task A_watch_that_resumes_after_any_event_gets_exactly_the_later_events()
    {
        await SetTogetherAsync("other");
        await SetTogetherAsync("k1", "k2", "other", "k3");
        await SetTogetherAsync("other");
        await SetTogetherAsync("k4", "k1");
        using var whole = await OpenAsync(Watch + "?prefix=k&since=0");
        var all = await ReadChangesAsync(whole, 5);
        Assert.Equal([("k1", "1.1"), ("k2", "1.2"), ("k3", "2"), ("k4", "3.1"), ("k1", "4")], all);

        for (var known = 1; known < all.Count; known++)
        {
            using var resumed = await OpenAsync(Watch + "?prefix=k&since=0", lastId: all[known - 1].Id);
            Assert.Equal(all.Skip(known), await ReadChangesAsync(resumed, all.Count - known));
        }
    }

    [Fact]
    public async Task A_node_that_gets_the_revision_only_later_skips_the_known_changes_too()
    {
        using var response = await OpenAsync(Watch, lastId: "0.2");

        await SetTogetherAsync("a", "b", "c", "d");

        Assert.Equal([("c", "0.3"), ("d", "1")], await ReadChangesAsync(response, 2));
    }

    [Fact]
    public async Task Any_client_can_pass_the_id_of_an_EventSource_as_since()
    {
        await SetTogetherAsync("a", "b", "c");

        using var response = await gateway.Client.GetAsync(Watch + "?since=0.2", HttpCompletionOption.ResponseHeadersRead);

        Assert.Equal([("c", "1")], await ReadChangesAsync(response, 1));
    }

    [Fact]
    public async Task A_temporary_refusal_of_the_cluster_events_is_an_empty_stream()
    {
        events.IsLate = true;

        var answer = await gateway.SendAsync("GET", ClusterEventsEndpoint.Path, Accept + NoCache + Browser);

        Assert.Equal((200, ": not_ready\n"), (answer.Status, answer.Text));
    }

    [Fact]
    public async Task The_cluster_events_begin_with_an_id_so_that_a_new_connection_misses_nothing()
    {
        events.Events.Complete();

        using var first = await OpenAsync(ClusterEventsEndpoint.Path);
        using var resumed = await OpenAsync(ClusterEventsEndpoint.Path, lastId: "5");

        Assert.StartsWith($"id: {ScriptedClusterEvents.Elected.Id}\n\n", await first.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.StartsWith("id: 5\n\n", await resumed.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private static async Task<List<(string Key, string Id)>> ReadChangesAsync(HttpResponseMessage response, int count)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var parser = SseParser.Create(await response.Content.ReadAsStreamAsync(deadline.Token));
        return await parser.EnumerateAsync(deadline.Token)
            .Take(count)
            .Select(item => (JsonElement.Parse(item.Data).GetProperty("key").GetString()!, parser.LastEventId))
            .ToListAsync(deadline.Token);
    }

    private async Task SetTogetherAsync(params string[] keys)
    {
        var commands = string.Join(',', keys.Select(key => $$"""{"cmd":"set","key":"{{key}}","val":"v"}"""));
        Assert.Equal(200, (await gateway.SendAsync("POST", "/v1/storage/txn", body: $$"""{"then":[{{commands}}]}""")).Status);
    }

    private async Task<HttpResponseMessage> OpenAsync(string target, string? lastId = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, target)
        {
            Headers = { { "Accept", "text/event-stream" }, { "Cache-Control", "no-cache" }, { "User-Agent", "Mozilla/5.0" } },
        };
        if (lastId is not null)
        {
            request.Headers.Add("Last-Event-ID", lastId);
        }

        return await gateway.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
