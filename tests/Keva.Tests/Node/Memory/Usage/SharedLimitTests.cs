using System.Globalization;
using System.Net;
using Keva.Node.Memory.Usage;

namespace Keva.Tests.Node.Memory.Usage;

public sealed class SharedLimitTests
{
    private readonly Callers callers = new();
    private readonly SharedLimit limit;

    public SharedLimitTests() => limit = callers.Share(Resource.Watches, limit: 100, reserve: 10);

    [Fact]
    public void One_caller_reaches_the_limit_and_only_the_others_get_the_reserve()
    {
        Assert.Equal([100, 10, 0], [TakeAll("leaky"), TakeAll("shop"), TakeAll("late")]);
        Assert.Equal("leaky", limit.Largest?.Token);
    }

    [Fact]
    public void The_reserve_is_closed_to_the_largest_holder_even_if_it_holds_less_than_half()
    {
        Assert.All([("a", 40), ("b", 30), ("c", 30)], one => Assert.True(limit.TryTake(callers.ForToken(one.Item1), one.Item2)));

        Assert.Equal([0, 9], [TakeAll("a"), TakeAll("b")]);
    }

    [Fact]
    public void Many_tokens_and_addresses_make_few_labels_and_lose_no_count()
    {
        for (var number = 0; number < 5000; number++)
        {
            callers.ForToken(number.ToString(CultureInfo.InvariantCulture)).CountRequest(isRefused: false);
            callers.ForAddress(new IPAddress(number)).CountRequest(isRefused: true);
        }

        var totals = callers.TotalsByLabel().Values.ToArray();

        Assert.Equal(
            (Callers.MaxLabels + 2, 10_000, 5000), (totals.Length, totals.Sum(one => one.Requests), totals.Sum(one => one.Refusals)));
        Assert.InRange(callers.All.Count(), 0, 1000);
    }

    private int TakeAll(string token) => Enumerable.Range(0, 200).Count(_ => limit.TryTake(callers.ForToken(token), 1));
}
