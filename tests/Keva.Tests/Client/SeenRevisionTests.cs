using System.Net;
using Keva.Client;
using Keva.Client.Requests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Client;

public sealed class SeenRevisionTests
{
    private readonly List<(string? After, string? IdempotencyKey)> sent = [];

    [Fact]
    public async Task A_write_names_the_highest_revision_of_earlier_writes_and_reads()
    {
        await using var keva = ClientOf(At("7"), At("20"), At("9"), At("21"));

        await keva.SetAsync("a", "1");
        await keva.GetAsync("b");
        await keva.GetAsync("c");
        await keva.WithTimeout(TimeSpan.FromMinutes(1)).SetAsync("a", "2");

        Assert.Equal([null, null, null, "20"], sent.Select(request => request.After));
    }

    [Fact]
    public async Task A_write_names_the_revision_of_a_watched_change()
    {
        var events = FakeNodeHandler.Node(new StringContent("event: delete\nid: 44\ndata: {\"key\":\"a\",\"revision\":44}\n\n"));
        await using var keva = ClientOf(events, At("45"));

        await keva.WatchAsync("").FirstAsync();
        await keva.SetAsync("b", "1");

        Assert.Equal("44", sent[^1].After);
    }

    [Fact]
    public async Task The_client_forgets_an_unknown_revision_and_repeats_the_same_write()
    {
        await using var keva = ClientOf(At("900"), Refusal("unknown_revision"), At("3"), Refusal("idempotency_key_reused"));
        await keva.SetAsync("a", "1");

        Assert.Equal(3, await keva.SetAsync("a", "2"));

        Assert.Equal("idempotency_key_reused", (await Assert.ThrowsAsync<KevaException>(() => keva.SetAsync("a", "3"))).Code);
        Assert.Equal([null, "900", null, "3"], sent.Select(request => request.After));
        Assert.Equal(sent[1].IdempotencyKey, sent[2].IdempotencyKey);
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(100_000, false)]
    public async Task A_refusal_that_cannot_be_read_is_closed(int bytes, bool isCancelled)
    {
        using var body = new MemoryStream(new byte[bytes]);
        using var refusal = new HttpResponseMessage(HttpStatusCode.UnprocessableEntity) { Content = new StreamContent(body) };

        await Assert.ThrowsAnyAsync<Exception>(
            () => new SeenRevision(NullLogger.Instance).AcceptAsync(refusal, sent: 1, new CancellationToken(isCancelled)).AsTask());

        Assert.False(body.CanRead);
    }

    [Fact]
    public async Task A_late_refusal_does_not_erase_a_revision_of_the_new_cluster()
    {
        var seen = new SeenRevision(NullLogger.Instance);
        using var write = new HttpRequestMessage { Method = HttpMethod.Put };
        seen.Observe(3);

        Assert.False(await seen.AcceptAsync(Refusal("unknown_revision"), sent: 900, CancellationToken.None));

        Assert.Equal(3, seen.AddTo(write));
    }

    private static HttpResponseMessage Refusal(string code) => FakeNodeHandler.Refusal(HttpStatusCode.UnprocessableEntity, code);

    private static HttpResponseMessage At(string revision)
    {
        var response = FakeNodeHandler.Json($$"""{"revision":{{revision}}}""");
        response.Headers.Add("Keva-Revision", revision);
        return response;
    }

    private static string? HeaderOf(HttpRequestMessage request, string name) =>
        request.Headers.TryGetValues(name, out var values) ? values.Single() : null;

    private KevaClient ClientOf(params HttpResponseMessage[] answers) => new FakeNodeHandler((request, _) =>
    {
        sent.Add((HeaderOf(request, "Keva-After"), HeaderOf(request, "Idempotency-Key")));
        return Task.FromResult(answers[sent.Count - 1]);
    }).CreateClient();
}
