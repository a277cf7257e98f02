using Keva.Client.Requests;

namespace Keva.Tests.Client;

public sealed class RequestLimiterTests
{
    private const int Limit = 16;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly ManualTime clock = new();
    private readonly RequestLimiter limiter;

    public RequestLimiterTests() => limiter = new RequestLimiter(Limit, clock);

    [Fact]
    public void Beside_a_burst_other_flows_get_a_few_places_until_the_reserve_is_used_up()
    {
        string[] folders = ["burst/", "a/", "b/", "c/"];

        var entered = folders.Select(folder => Enter(folder, 100).Count(place => place.IsCompleted));

        Assert.Equal([Limit, RequestLimiter.FewRequests, RequestLimiter.FewRequests, 0], entered);
    }

    [Fact]
    public async Task Waiting_flows_take_turns()
    {
        var (burst, other) = (Enter("burst/", 100), Enter("other/", 100));

        Enumerable.Range(0, RequestLimiter.FewRequests + 2).ToList().ForEach(_ => limiter.Leave(FlowOf("burst/")));

        Assert.True(await burst[Limit].WaitAsync(Deadline));
        Assert.True(await other[RequestLimiter.FewRequests].WaitAsync(Deadline));
    }

    [Fact]
    public async Task A_wait_that_times_out_or_is_cancelled_takes_no_place()
    {
        using var cancellation = new CancellationTokenSource();
        var late = Enter("a/", Limit + 1)[^1];
        var cancelled = limiter.EnterAsync(FlowOf("a/"), TimeSpan.MaxValue, cancellation.Token).AsTask();

        await cancellation.CancelAsync();
        clock.Advance(TimeSpan.FromSeconds(2));

        Assert.False(await late.WaitAsync(Deadline));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.WaitAsync(Deadline));
        limiter.Leave(FlowOf("a/"));
        Assert.Equal([true, false], Enter("a/", 2).Select(place => place.IsCompleted));
    }

    private static Flow FlowOf(string folder) => new("get", Group: null, folder);

    private Task<bool>[] Enter(string folder, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => limiter.EnterAsync(FlowOf(folder), TimeSpan.FromSeconds(1), default).AsTask())];
}
