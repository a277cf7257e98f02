using Keva.Node.Http.Dashboard;

namespace Keva.Tests.Node.Http.Dashboard;

public sealed class DashboardFeedTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    private readonly ManualTime time = new();
    private readonly List<ScriptedDashboardSource> sources = [];
    private readonly DashboardFeed feed;

    public DashboardFeedTests() => feed = new DashboardFeed(
        () =>
        {
            var source = new ScriptedDashboardSource();
            sources.Add(source);
            return source;
        },
        time);

    [Fact]
    public async Task A_watcher_gets_an_update_at_once_and_then_every_second()
    {
        using var watch = feed.TrySubscribe()!;

        var first = await NextAsync(watch);
        var second = watch.NextAsync(CancellationToken.None);
        Assert.False(second.IsCompleted);
        await AdvanceAsync(DashboardFeed.Interval);

        Assert.Equal((1, 2), (NumberOf(first), NumberOf(await second.WaitAsync(Deadline))));
    }

    [Fact]
    public async Task Watchers_share_one_source_that_closes_when_the_last_watcher_leaves()
    {
        var one = feed.TrySubscribe()!;
        var viewOfOne = await NextAsync(one);
        var other = feed.TrySubscribe()!;
        Assert.Same(viewOfOne, await NextAsync(other));
        var source = Assert.Single(sources);

        one.Dispose();
        one.Dispose();
        await AdvanceAsync(DashboardFeed.Interval);
        Assert.Equal(2, NumberOf(await NextAsync(other)));
        other.Dispose();

        await source.Closed.WaitAsync(Deadline);
        using var late = feed.TrySubscribe()!;
        Assert.Equal(1, NumberOf(await NextAsync(late)));
        Assert.Equal(2, sources.Count);
    }

    [Fact]
    public void A_feed_without_watchers_opens_no_source() => Assert.Empty(sources);

    [Fact]
    public async Task A_slow_watcher_skips_to_the_latest_update()
    {
        using var slow = feed.TrySubscribe()!;
        using var quick = feed.TrySubscribe()!;
        await NextAsync(slow);
        await NextAsync(quick);
        for (var i = 0; i < 3; i++)
        {
            await AdvanceAsync(DashboardFeed.Interval);
            await NextAsync(quick);
        }

        Assert.Equal(4, NumberOf(await NextAsync(slow)));
    }

    [Fact]
    public async Task Watchers_beyond_the_limit_are_refused_until_a_watcher_leaves()
    {
        var watches = Enumerable.Range(0, DashboardFeed.MaxViewers).Select(_ => feed.TrySubscribe()!).ToArray();
        Assert.Null(feed.TrySubscribe());

        watches[0].Dispose();
        using (var next = feed.TrySubscribe())
        {
            Assert.NotNull(next);
            await NextAsync(next);
        }

        Assert.All(watches, watch => watch.Dispose());
    }

    [Fact]
    public async Task A_watcher_gets_the_exception_of_a_failing_source()
    {
        using var watch = feed.TrySubscribe()!;
        await NextAsync(watch);
        sources[0].Failure = new InvalidOperationException("no film");

        var next = watch.NextAsync(CancellationToken.None);
        await AdvanceAsync(DashboardFeed.Interval);

        Assert.Equal("no film", (await Assert.ThrowsAsync<InvalidOperationException>(() => next.WaitAsync(Deadline))).Message);
    }

    [Fact]
    public async Task A_wait_for_the_next_update_can_be_cancelled()
    {
        using var watch = feed.TrySubscribe()!;
        await NextAsync(watch);
        using var leaving = new CancellationTokenSource();

        var next = watch.NextAsync(leaving.Token);
        await leaving.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);
    }

    private static Task<DashboardSample> NextAsync(DashboardSubscription watch) =>
        watch.NextAsync(CancellationToken.None).WaitAsync(Deadline);

    private static long NumberOf(DashboardSample view) => view.Store.Revision;

    // The feed sets its timer shortly after it has published a sample.
    private async Task AdvanceAsync(TimeSpan step)
    {
        using var deadline = new CancellationTokenSource(Deadline);
        while (time.TimersSet < sources.Sum(source => source.Taken))
        {
            await Task.Delay(1, deadline.Token);
        }

        time.Advance(step);
    }
}
