using Keva.Client.Requests;

namespace Keva.Tests.Client;

/// <summary>The cluster serves 100 requests a second, and a call may take 15 s.</summary>
public sealed class BacklogTests
{
    private const int Capacity = 100;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private readonly Backlog backlog = new(TimeSpan.Zero);
    private TimeSpan now;
    private TimeSpan oldest;
    private int waiting;

    private bool IsOverloaded => backlog.IsOverloaded(waiting, oldest, Timeout, now);

    private bool ServesNewestFirst => backlog.ServesNewestFirst(oldest);

    [Fact]
    public void A_queue_that_keeps_growing_is_an_overload_until_the_load_falls()
    {
        Run(seconds: 4, queued: 3 * Capacity, Capacity);
        Assert.True(IsOverloaded && ServesNewestFirst);

        Run(seconds: 1, queued: Capacity / 2, Capacity);
        Assert.True(!IsOverloaded && ServesNewestFirst);

        backlog.OnShed();
        Assert.True(IsOverloaded);

        oldest = now;
        Assert.False(IsOverloaded || ServesNewestFirst);
    }

    [Fact]
    public void A_burst_is_no_overload()
    {
        Run(seconds: 1, queued: 12 * Capacity, Capacity);

        for (var second = 0; second < 10; second++)
        {
            Assert.False(IsOverloaded || ServesNewestFirst);
            Run(seconds: 1, queued: 10, Capacity);
        }
    }

    [Fact]
    public void Many_workers_that_each_await_their_call_keep_their_order()
    {
        Run(seconds: 1, queued: 10 * Capacity, Capacity);
        Run(seconds: 5, queued: Capacity, Capacity);

        Assert.False(IsOverloaded || ServesNewestFirst);
    }

    [Fact]
    public void An_outage_is_no_overload()
    {
        Run(seconds: 10, queued: Capacity / 2, served: 0);

        Assert.False(IsOverloaded || ServesNewestFirst || backlog.IsMoving);
    }

    [Fact]
    public void A_queue_whose_requests_are_all_refused_for_lack_of_capacity_is_an_overload()
    {
        for (var second = 0; second < 3; second++)
        {
            backlog.OnEnded(RequestEnd.Refused);
            Run(seconds: 1, queued: Capacity, served: 0);
        }

        Assert.True(IsOverloaded && ServesNewestFirst && backlog.IsMoving);
    }

    [Fact]
    public void If_many_callers_cancel_the_newest_call_is_next()
    {
        Run(seconds: 1, queued: 2 * Capacity, Capacity);

        Enumerable.Range(0, Capacity).ToList().ForEach(_ => backlog.OnEnded(RequestEnd.Abandoned));

        Assert.True(ServesNewestFirst);
    }

    private void Run(int seconds, int queued, int served)
    {
        for (var second = 0; second < seconds; second++)
        {
            Enumerable.Range(0, queued).ToList().ForEach(_ => backlog.OnQueued());
            Enumerable.Range(0, served).ToList().ForEach(_ => backlog.OnEnded(RequestEnd.Served));
            waiting += queued - served;
            now += TimeSpan.FromSeconds(1);
            backlog.Advance(now);
        }
    }
}
