using System.Net;
using System.Threading.Channels;
using Keva.Client;
using Keva.Client.Requests;

namespace Keva.Tests.Client;

public sealed class OverloadedClientTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly Channel<HttpRequestMessage> requests = Channel.CreateUnbounded<HttpRequestMessage>();

    [Fact]
    public async Task A_write_that_is_refused_in_an_overload_is_repeated_at_the_same_node_and_names_its_time()
    {
        using var handler = new FakeNodeHandler((request, _) =>
        {
            requests.Writer.TryWrite(request);
            return Task.FromResult(requests.Reader.Count < 3 ? FakeNodeHandler.Overloaded() : FakeNodeHandler.Json("""{"revision":7}"""));
        });
        await using var client = handler.CreateClient("http://host1:3800,http://host2:3800");

        Assert.Equal(7, await client.SetAsync("key", "value"));

        requests.Writer.Complete();
        var sent = await requests.Reader.ReadAllAsync().ToListAsync();
        Assert.Equal(Enumerable.Repeat("host1 3000ms", 3), sent.Select(one => $"{one.RequestUri!.Host} {Header(one, "Keva-Timeout")}"));
    }

    [Fact]
    public async Task After_a_refusal_in_an_overload_an_attempt_gets_more_than_a_third_of_a_short_timeout()
    {
        var clock = new ManualTime();
        var limiter = new RequestLimiter(limit: 8, sheds: true, clock);
        var flow = new Flow("set", Group: null, Folder: null);
        var timeout = TimeSpan.FromSeconds(2);
        var call = new Call(new NodeRequest("set", HttpMethod.Put, "/"), timeout, new IdempotencyKeySource(ClientRuntime.System));
        await limiter.EnterAsync(flow, timeout, timeout, CancellationToken.None);
        await limiter.EnterAsync(flow, timeout, timeout, CancellationToken.None);
        Assert.False((await limiter.EnterAsync(flow, timeout, timeout, CancellationToken.None)).IsThrottled);

        limiter.Leave(flow, RequestEnd.Refused, TimeSpan.Zero);
        var waiting = limiter.EnterAsync(flow, timeout, timeout, CancellationToken.None);
        limiter.Leave(flow, RequestEnd.Other, TimeSpan.Zero);
        limiter.Leave(flow, RequestEnd.Other, TimeSpan.Zero);
        call.IsThrottled = (await waiting.AsTask().WaitAsync(Deadline)).IsThrottled;

        Assert.Equal(timeout, call.TimeLimit(left: timeout));
    }

    [Fact]
    public async Task A_write_that_an_overloaded_follower_refuses_goes_to_another_node()
    {
        using var handler = new FakeNodeHandler((request, _) =>
        {
            var answer = request.RequestUri!.Host == "host1" ? FakeNodeHandler.Overloaded() : FakeNodeHandler.Json("""{"revision":7}""");
            answer.Headers.Add("Keva-Leader", "host2");
            return Task.FromResult(answer);
        });
        await using var client = handler.CreateClient("http://host1:3800,http://host2:3800");

        Assert.Equal(7, await client.SetAsync("key", "value"));
    }

    [Fact]
    public async Task The_record_of_a_cancelled_write_is_reported_once_the_write_has_ended()
    {
        var clock = new ManualTime();
        using var handler = new FakeNodeHandler(async (request, cancellation) =>
        {
            requests.Writer.TryWrite(request);
            await Task.Delay(request.Method == HttpMethod.Put ? Timeout.InfiniteTimeSpan : TimeSpan.Zero, cancellation);
            return FakeNodeHandler.Json("{}");
        });
        await using var client = handler.CreateClient(clock: clock);
        using var cancel = new CancellationTokenSource();
        var set = client.SetAsync("key", "value", ttl: null, cancel.Token);
        var write = await requests.Reader.ReadAsync().AsTask().WaitAsync(Deadline);

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => set);
        Assert.Equal(0, requests.Reader.Count);
        clock.Advance(AbandonedWrites.Interval);

        var report = await requests.Reader.ReadAsync().AsTask().WaitAsync(Deadline);
        Assert.Equal(Header(write, "Idempotency-Key"), Header(report, "Idempotency-Answered"));
    }

    [Fact]
    public async Task While_writes_are_slow_a_write_with_a_short_timeout_gets_one_attempt_and_its_record_is_reported()
    {
        var clock = new ManualTime();
        using var handler = new FakeNodeHandler(async (request, cancellation) =>
        {
            requests.Writer.TryWrite(request);
            await Task.Delay(request.Method == HttpMethod.Put ? Timeout.InfiniteTimeSpan : TimeSpan.Zero, cancellation);
            return FakeNodeHandler.Json("{}");
        });
        await using var client = handler.CreateClient(clock: clock, timeout: TimeSpan.FromMilliseconds(600));
        _ = client.SetAsync("first", "value");
        await AdvanceUntilAsync(clock, request => Header(request, "Keva-Timeout") != "200ms");

        var second = client.SetAsync("second", "value");
        var write = await AdvanceUntilAsync(clock, request => request.RequestUri!.Segments[^1] == "second");
        var report = await AdvanceUntilAsync(clock, request => request.Method == HttpMethod.Post);

        Assert.Equal(KevaException.NoAnswer, (await Assert.ThrowsAsync<KevaException>(() => second)).Code);
        Assert.Equal(Header(write, "Idempotency-Key"), Header(report, "Idempotency-Answered"));
    }

    [Fact]
    public void One_fast_answer_shows_that_slow_writes_have_only_met_a_hung_node()
    {
        var clock = new ManualTime();
        clock.Advance(TimeSpan.FromSeconds(1));
        var writes = new SlowWrites(clock);
        var set = new NodeRequest("set", HttpMethod.Put, "/") { NeedsIdempotencyKey = true };
        var call = new Call(set, TimeSpan.FromSeconds(1), new IdempotencyKeySource(ClientRuntime.System));

        writes.OnAttempt(call, call.FirstTimeLimit, isAnswered: false);
        writes.OnAttempt(call, TimeSpan.Zero, isAnswered: false);
        Assert.True(writes.AreRecent);

        writes.OnAttempt(call, TimeSpan.Zero, isAnswered: true);
        Assert.False(writes.AreRecent);
    }

    [Theory]
    [InlineData("forbidden")]
    [InlineData("overloaded")]
    public async Task The_record_of_a_write_is_reported_if_only_one_of_its_attempts_may_have_acted(string refusal)
    {
        var clock = new ManualTime();
        var writes = 0;
        using var handler = new FakeNodeHandler((request, _) =>
        {
            requests.Writer.TryWrite(request);
            return Task.FromResult((request.Method == HttpMethod.Put, refusal) switch
            {
                (false, _) => FakeNodeHandler.Json("{}"),
                _ when Interlocked.Increment(ref writes) == 1 => FakeNodeHandler.Refusal(HttpStatusCode.GatewayTimeout, "outcome_unknown"),
                (_, "overloaded") => FakeNodeHandler.Overloaded(),
                _ => FakeNodeHandler.Refusal(HttpStatusCode.Forbidden, refusal),
            });
        });
        await using var client = handler.CreateClient(clock: clock);

        var set = client.SetAsync("key", "value");
        var write = await AdvanceUntilAsync(clock, request => request.Method == HttpMethod.Put);
        var report = await AdvanceUntilAsync(clock, request => request.Method == HttpMethod.Post);

        Assert.Equal("outcome_unknown", (await Assert.ThrowsAsync<KevaException>(() => set)).Code);
        Assert.Equal(Header(write, "Idempotency-Key"), Header(report, "Idempotency-Answered"));
    }

    private static string Header(HttpRequestMessage request, string name) => request.Headers.NonValidated[name].ToString();

    private async Task<HttpRequestMessage> AdvanceUntilAsync(ManualTime clock, Func<HttpRequestMessage, bool> isWanted)
    {
        using var deadline = new CancellationTokenSource(Deadline);
        HttpRequestMessage? request;
        while (!requests.Reader.TryRead(out request) || request.Method == HttpMethod.Get || !isWanted(request))
        {
            clock.Advance(TimeSpan.FromMilliseconds(10));
            await Task.Delay(TimeSpan.FromMilliseconds(1), deadline.Token);
        }

        return request;
    }
}
