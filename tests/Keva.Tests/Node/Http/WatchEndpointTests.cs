namespace Keva.Tests.Node.Http;

public sealed class WatchEndpointTests : IAsyncLifetime
{
    private TestGateway gateway = null!;

    public async ValueTask InitializeAsync() => gateway = await TestGateway.StartAsync();

    public async ValueTask DisposeAsync() => await gateway.DisposeAsync();

    [Fact]
    public async Task A_watch_streams_changes_and_only_the_last_event_of_a_revision_has_an_id()
    {
        using var events = await OpenAsync("?prefix=a");
        Assert.Equal("id: 0", await events.ReadLineAsync());
        await gateway.SendAsync("PUT", "/v1/storage/key/b", body: "0");
        await gateway.SendAsync(
            "POST",
            "/v1/storage/txn",
            body: """{"then":[{"cmd":"set","key":"a1","val":"x","ttl":"1s"},{"cmd":"set","key":"a2","val64":"/w=="}]}""");
        await gateway.SendAsync("DELETE", "/v1/storage/key/a2");
        gateway.Service.Now += TimeSpan.FromSeconds(1);
        gateway.Service.ExpireKeys();

        Assert.Equal(
            [
                "", "event: set", """data: {"key":"a1","revision":2,"val":"x"}""",
                "", "id: 2", "event: set", """data: {"key":"a2","revision":2,"val64":"/w=="}""",
                "", "id: 3", "event: delete", """data: {"key":"a2","revision":3}""",
                "", "id: 4", "event: expire", """data: {"key":"a1","revision":4}""",
            ],
            await ReadAsync(events, 15));
    }

    [Fact]
    public async Task A_resumed_watch_neither_skips_nor_repeats_events()
    {
        for (var i = 1; i <= 4; i++)
        {
            await gateway.SendAsync("PUT", "/v1/storage/key/a", body: $"{i}");
        }

        using var events = await OpenAsync("?since=0", ("Last-Event-ID", "2"));
        Assert.Equal(["id: 3", "event: set", """data: {"key":"a","revision":3,"val":"3"}""", "", "id: 4"], await ReadAsync(events, 5));
    }

    [Fact]
    public async Task A_watch_from_a_compacted_revision_gets_410()
    {
        for (var i = 0; i < 40; i++)
        {
            await gateway.SendAsync("PUT", "/v1/storage/key/a", body: new string('x', 1000));
        }

        var response = await gateway.SendAsync("GET", "/v1/storage/watch?since=1");
        Assert.Equal((410, "compacted"), (response.Status, response.Error.Code));
        Assert.Equal("no-store", response.Headers["cache-control"]);
    }

    [Theory]
    [InlineData("12,3:40")]
    [InlineData("12.1,0:12,3:40.2")]
    public async Task A_stored_id_with_a_revision_for_each_group_gets_410_unless_a_later_id_overrides_it(string id)
    {
        await gateway.SendAsync("PUT", "/v1/storage/key/a", body: "1");

        var response = await gateway.SendAsync("GET", $"/v1/storage/watch?groups=all&since={Uri.EscapeDataString(id)}");
        using var inHeader = await OpenAsync("?since=0", ("Last-Event-ID", id));
        using var overridden = await OpenAsync($"?since={id}", ("Last-Event-ID", "1"));

        Assert.Equal((410, "compacted"), (response.Status, response.Error.Code));
        Assert.Contains("\"compacted\"", await inHeader.ReadToEndAsync(), StringComparison.Ordinal);
        Assert.Equal("id: 1", await overridden.ReadLineAsync());
    }

    [Theory]
    [InlineData("", "all", "2")]
    [InlineData("?groups=all&since=1", null, "1")]
    [InlineData("", null, null)]
    public async Task A_watch_of_all_groups_names_the_revision_at_which_it_begins(string query, string? groups, string? expected)
    {
        await gateway.SendAsync("PUT", "/v1/storage/key/a", body: "1");
        await gateway.SendAsync("PUT", "/v1/storage/key/a", body: "2");
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/storage/watch" + query);
        if (groups is not null)
        {
            request.Headers.Add("Keva-Groups", groups);
        }

        using var response = await gateway.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

        Assert.Equal(expected, response.Headers.TryGetValues("Keva-Cursor", out var values) ? values.Single() : null);
    }

    [Theory]
    [InlineData("?since=1,2", "'since'")]
    [InlineData("?since=x", "'since'")]
    [InlineData("?since=-1", "'since'")]
    [InlineData("?prefix=a&prefix=b", "given twice")]
    [InlineData("?key=a", "'key'")]
    public async Task An_invalid_watch_query_gets_400_with_the_reason(string query, string sentence)
    {
        var response = await gateway.SendAsync("GET", "/v1/storage/watch" + query);
        Assert.Equal(400, response.Status);
        Assert.Contains(sentence, response.Error.Sentence, StringComparison.Ordinal);
    }

    private static async Task<List<string?>> ReadAsync(StreamReader events, int lines)
    {
        var read = new List<string?>();
        for (var i = 0; i < lines; i++)
        {
            read.Add(await events.ReadLineAsync());
        }

        return read;
    }

    private async Task<StreamReader> OpenAsync(string query, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/storage/watch" + query);
        foreach (var (name, value) in headers)
        {
            request.Headers.Add(name, value);
        }

        var response = await gateway.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return new StreamReader(await response.Content.ReadAsStreamAsync());
    }
}
