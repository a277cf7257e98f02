using Keva.Client.Requests;

namespace Keva.Tests.Client;

public sealed class RequestLimiterTests
{
    private const int Limit = 16;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly ManualTime clock = new();
    private readonly RequestLimiter limiter;

    public RequestLimiterTests() => limiter = new RequestLimiter(Limit, sheds: true, clock);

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

        Enumerable.Range(0, RequestLimiter.FewRequests + 2).ToList().ForEach(_ => Leave("burst/"));

        Assert.True(await burst[Limit].WaitAsync(Deadline));
        Assert.True(await other[RequestLimiter.FewRequests].WaitAsync(Deadline));
    }

    [Fact]
    public async Task A_wait_that_times_out_or_is_cancelled_takes_no_place()
    {
        using var cancellation = new CancellationTokenSource();
        var late = Enter("a/", Limit + 1)[^1];
        var cancelled = limiter.EnterAsync(FlowOf("a/"), TimeSpan.MaxValue, TimeSpan.MaxValue, cancellation.Token).AsTask();

        await cancellation.CancelAsync();
        clock.Advance(TimeSpan.FromSeconds(2));

        Assert.False(await late.WaitAsync(Deadline));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.WaitAsync(Deadline));
        Leave("a/");
        Assert.Equal([true, false], Enter("a/", 2).Select(place => place.IsCompleted));
    }

    [Fact]
    public void Refusals_that_come_together_lower_the_limit_once_and_only_for_their_own_flow()
    {
        Enter("busy/", 10);

        Leave("busy/", RequestEnd.Refused);
        Leave("busy/", RequestEnd.Refused);
        Enumerable.Range(0, 4).ToList().ForEach(_ => Leave("busy/", RequestEnd.Other));

        Assert.Equal([true, true, false], Enter("busy/", 3).Select(place => place.IsCompleted));
        Assert.All(Enter("other/", 8), place => Assert.True(place.IsCompleted));
    }

    [Fact]
    public async Task The_leftovers_of_an_overload_fail_within_a_quarter_of_the_timeout()
    {
        var flood = Offer(perStep: 3, steps: 1000);

        Offer(perStep: 1, steps: 385);

        Assert.Contains(await Task.WhenAll(flood).WaitAsync(Deadline), admission => !admission.HasPlace);
    }

    [Fact]
    public async Task Requests_that_begin_after_an_overload_may_use_their_whole_timeout()
    {
        Offer(perStep: 3, steps: 1000);
        Offer(perStep: 1, steps: 250);

        var later = Offer(perStep: 800, steps: 1);
        Offer(perStep: 0, steps: 805);

        Assert.All(await Task.WhenAll(later).WaitAsync(Deadline), admission => Assert.True(admission.HasPlace));
    }

    [Fact]
    public async Task A_burst_that_has_lost_no_request_may_use_its_whole_timeout()
    {
        var burst = Offer(perStep: 3, steps: 300);

        Offer(perStep: 0, steps: 590);

        Assert.All(await Task.WhenAll(burst).WaitAsync(Deadline), admission => Assert.True(admission.HasPlace));
    }

    private static Flow FlowOf(string folder) => new("get", Group: null, folder);

    private Task<bool>[] Enter(string folder, int count) => [.. Enumerable.Range(0, count).Select(_ => EnterAsync(folder))];

    private async Task<bool> EnterAsync(string folder) =>
        (await limiter.EnterAsync(FlowOf(folder), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), default)).HasPlace;

    /// <summary>In each step of 10 ms, the cluster serves one request. The timeout is 15 s.</summary>
    private List<Task<Admission>> Offer(int perStep, int steps)
    {
        var timeout = TimeSpan.FromSeconds(15);
        var requests = new List<Task<Admission>>();
        for (var step = 0; step < steps; step++)
        {
            for (var made = 0; made < perStep; made++)
            {
                requests.Add(limiter.EnterAsync(FlowOf("a/"), timeout, timeout, CancellationToken.None).AsTask());
            }

            clock.Advance(TimeSpan.FromMilliseconds(10));
            Leave("a/");
        }

        return requests;
    }

    private void Leave(string folder, RequestEnd end = RequestEnd.Served) => limiter.Leave(FlowOf(folder), end, TimeSpan.Zero);
}
