using Keva.Node.Services.Locks;
using Keva.Tests.Node.Services.Access;

namespace Keva.Tests.Node.Services;

public sealed class LockRequestsTests
{
    private readonly ManualTime clock = new();
    private readonly LockRequests requests;
    private int tries;

    public LockRequestsTests() => requests = new LockRequests(clock);

    [Fact]
    public void Only_the_last_request_of_a_session_gives_up_its_queue_entry()
    {
        using var first = requests.Begin(1, "a");
        using var second = requests.Begin(1, "a");
        using var other = requests.Begin(2, "a");
        Assert.False(first.GiveUp());
        Assert.True(second.GiveUp());
        Assert.True(other.GiveUp());
    }

    [Fact]
    public async Task Removal_of_an_abandoned_queue_entry_is_retried_until_it_succeeds()
    {
        var leaving = LeaveBehind(succeedsAt: 3);
        await PassTimeUntilEndAsync(leaving);
        Assert.Equal(3, tries);
    }

    [Fact]
    public async Task An_abandoned_queue_entry_stays_if_a_newer_request_of_the_session_uses_it()
    {
        var leaving = LeaveBehind(succeedsAt: 1);
        using (var newer = requests.Begin(1, "a"))
        {
            // It is not known yet whether the newer request will join the queue.
            clock.Advance(TimeSpan.FromSeconds(1));
            Assert.False(leaving.IsCompleted);
            newer.Join();
        }

        await PassTimeUntilEndAsync(leaving);
        Assert.Equal(0, tries);
    }

    [Fact]
    public async Task Removal_retries_end_after_a_limit_or_when_the_node_stops()
    {
        var leaving = LeaveBehind(succeedsAt: int.MaxValue);
        await PassTimeUntilEndAsync(leaving);

        leaving = LeaveBehind(succeedsAt: int.MaxValue);
        await requests.StopAsync(CancellationToken.None);
        await leaving.WaitAsync(TimeSpan.FromSeconds(20));
    }

    private Task PassTimeUntilEndAsync(Task leaving) => GuardedNode.UntilAsync(() =>
    {
        // Otherwise the whole time could pass before the next attempt has begun.
        if (clock.IsWaitedFor)
        {
            clock.Advance(TimeSpan.FromSeconds(1));
        }

        return Task.FromResult(leaving.IsCompleted);
    });

    private Task LeaveBehind(int succeedsAt)
    {
        var request = requests.Begin(1, "a");
        request.Dispose();
        return requests.LeaveLaterAsync(request, () => Task.FromResult(++tries >= succeedsAt));
    }
}
