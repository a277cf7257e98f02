using System.Globalization;
using Keva.Node.Contracts;
using Keva.Node.Http.Routes.Cluster;

namespace Keva.Tests.Node.Http;

public sealed class ClusterEventsEndpointTests : IAsyncLifetime
{
    private static readonly string FailedText = string.Create(
        CultureInfo.InvariantCulture,
        $$"""
        id: {{ScriptedClusterEvents.Failed.Id}}
        event: member_failed
        data: {"id":{{ScriptedClusterEvents.Failed.Id}},"time":"2026-01-02T12:00:00.000Z","event":"member_failed","member":"host3","term":4,"sentence":"host3 has failed; 2 of 3 voters serve, 2 are needed"}


        """);

    private readonly ScriptedClusterEvents events = new();
    private TestGateway gateway = null!;

    public async ValueTask InitializeAsync() =>
        gateway = await TestGateway.StartAsync(
            moreRoutes: [new ClusterEventsEndpoint(events, keepAlive: TimeSpan.FromMilliseconds(20)).Route]);

    public async ValueTask DisposeAsync() => await gateway.DisposeAsync();

    [Fact]
    public async Task The_stream_sends_past_events_and_then_live_events()
    {
        using var response = await gateway.Client.GetAsync("/v1/cluster/events?since=0", HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal("text/event-stream", response.Content.Headers.ContentType?.ToString());
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());

        Assert.Equal(": watching\n\n" + FailedText.ReplaceLineEndings("\n"), await ReadAsync(reader, chunks: 2));
        Assert.Contains("\"sentence\":\"host2 leads in term 4\"", await ReadAsync(reader, chunks: 1), StringComparison.Ordinal);
        events.Events.TryWrite(
            ScriptedClusterEvents.EventOf(9, ClusterEventKind.TermChanged, member: null, "term 5 has begun; nobody leads yet"));
        var next = await ReadAsync(reader, chunks: 1, skip: ": nothing new");
        Assert.Contains("event: term_changed\n", next, StringComparison.Ordinal);
        Assert.Contains("\"member\":null", next, StringComparison.Ordinal);
        events.Events.Complete();
        Assert.DoesNotContain("event:", await reader.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_idle_stream_sends_keepalives_and_ends_when_the_client_disconnects()
    {
        using (var response = await gateway.Client.GetAsync("/v1/cluster/events", HttpCompletionOption.ResponseHeadersRead))
        using (var reader = new StreamReader(await response.Content.ReadAsStreamAsync()))
        {
            Assert.Equal(": watching\n\n: nothing new\n\n: nothing new\n\n", await ReadAsync(reader, chunks: 3));
        }

        await events.WatcherGone.Task.WaitAsync(TimeSpan.FromSeconds(20));
        Assert.Empty(gateway.Log.Lines);
    }

    [Fact]
    public async Task A_stream_resumes_after_the_Last_Event_ID_header()
    {
        events.Events.Complete();
        var id = ScriptedClusterEvents.Failed.Id.ToString(CultureInfo.InvariantCulture);

        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/cluster/events?since=0") { Headers = { { "Last-Event-ID", id } } };
        using var again = await gateway.Client.SendAsync(request);

        Assert.Equal([ScriptedClusterEvents.Failed.Id], events.Asked);
        var text = await again.Content.ReadAsStringAsync();
        Assert.DoesNotContain("member_failed", text, StringComparison.Ordinal);
        Assert.Contains("leader_elected", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_missed_discarded_events_gets_a_lost_event()
    {
        events.Events.Complete();

        Assert.Contains(
            "event: lost\ndata: {\"sentence\":",
            await gateway.Client.GetStringAsync("/v1/cluster/events?since=5"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refused_event_watch_gets_the_status_for_its_cause()
    {
        foreach (var query in new[] { "?since=x", "?since=-1", "?since=", "?sinse=1" })
        {
            var refused = await gateway.SendAsync("GET", "/v1/cluster/events" + query);
            Assert.Equal((400, "bad_request"), (refused.Status, refused.Error.Code));
        }

        events.IsFull = true;
        var full = await gateway.SendAsync("GET", "/v1/cluster/events");
        Assert.Equal((429, "busy"), (full.Status, full.Error.Code));

        events.IsLate = true;
        var late = await gateway.SendAsync("GET", "/v1/cluster/events");
        Assert.Equal((503, "not_ready"), (late.Status, late.Error.Code));
        Assert.Equal(405, (await gateway.SendAsync("POST", "/v1/cluster/events")).Status);
    }

    [Fact]
    public void Every_event_kind_has_a_unique_snake_case_name()
    {
        var names = Enum.GetValues<ClusterEventKind>().Select(ClusterEventsEndpoint.NameOf).ToArray();

        Assert.Equal(names.Length, names.Distinct(StringComparer.Ordinal).Count());
        Assert.All(names, name => Assert.Matches("^[a-z_]+$", name));
    }

    /// <summary>Reads the given number of blocks, not counting skipped blocks. Each block ends at an empty line.</summary>
    private static async Task<string> ReadAsync(StreamReader reader, int chunks, string? skip = null)
    {
        var text = "";
        for (var chunk = ""; chunks > 0;)
        {
            var line = await reader.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(20));
            chunk += line + "\n";
            if (line is { Length: > 0 })
            {
                continue;
            }

            if (skip is null || !chunk.StartsWith(skip, StringComparison.Ordinal))
            {
                text += chunk;
                chunks--;
            }

            chunk = "";
        }

        return text;
    }
}
