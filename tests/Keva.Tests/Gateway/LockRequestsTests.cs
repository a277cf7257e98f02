using Keva.Node.Service.Locks;
using Keva.Tests.Access;

namespace Keva.Tests.Gateway;

public sealed class LockRequestsTests
{
    private readonly ManualTime clock = new();
    private readonly LockRequests requests;
    private int tries;

    public LockRequestsTests() => requests = new LockRequests(clock);

    [Fact]
    public void The_last_request_of_a_session_takes_its_place_along()
    {
        using var first = requests.Begin(1, "a");
        using var second = requests.Begin(1, "a");
        using var other = requests.Begin(2, "a");
        Assert.False(first.GiveUp());
        Assert.True(second.GiveUp());
        Assert.True(other.GiveUp());
    }

    [Fact]
    public async Task A_place_that_was_left_behind_is_taken_away_as_soon_as_that_succeeds()
    {
        var leaving = LeaveBehind(succeedsAt: 3);
        await PassTimeUntilEndAsync(leaving);
        Assert.Equal(3, tries);
    }

    [Fact]
    public async Task A_place_that_a_newer_request_of_the_session_has_stays()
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
    public async Task Nothing_is_tried_for_ever_or_beyond_the_end_of_the_node()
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
