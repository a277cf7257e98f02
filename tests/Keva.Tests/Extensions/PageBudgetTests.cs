using Keva.AspNetCore.OutputCaching;

namespace Keva.Tests.Extensions;

public sealed class PageBudgetTests
{
    private const int Limit = 1600;

    private readonly ManualTime time = new();
    private readonly PageBudget budget;

    public PageBudgetTests() => budget = new PageBudget(time);

    [Fact]
    public void A_full_cache_is_counted_again_only_after_a_pause_that_grows_with_the_time_of_a_count()
    {
        Count(stored: Limit, seconds: 1);
        time.Advance(TimeSpan.FromSeconds(20));
        Assert.Equal((false, false), (budget.TryTake(1), budget.TryBeginCount()));

        time.Advance(TimeSpan.FromSeconds(5));
        Count(stored: 0);

        Assert.True(budget.TryTake(1));
    }

    [Fact]
    public void A_page_that_is_still_being_written_keeps_its_room_through_a_count()
    {
        Count(stored: 0);
        Assert.True(budget.TryTake(1000));

        Count(stored: 0);
        Assert.False(budget.TryTake(1000));

        budget.OnWriteEnded(1000);
        Count(stored: 1000);
        Assert.Equal((false, true), (budget.TryTake(601), budget.TryTake(600)));
    }

    private void Count(long stored, int seconds = 0)
    {
        Assert.True(budget.TryBeginCount());
        time.Advance(TimeSpan.FromSeconds(seconds));
        budget.OnCounted(stored, Limit);
    }
}
