using Keva.Node.Memory;

namespace Keva.Tests.Node.Memory;

public sealed class QuotaTests
{
    [Fact]
    public void Quotas_are_ordered_by_prefix_and_a_prefix_may_have_an_equals_sign()
    {
        var quotas = Quota.FromItems(["reports/ = 200MiB", "a=b/=1KiB"], out var problem);

        Assert.Null(problem);
        Assert.Equal<Quota>([new("a=b/", 1024), new("reports/", 200 << 20)], quotas);
    }

    [Theory]
    [InlineData("reports/", "PREFIX=SIZE")]
    [InlineData("=1MiB", "PREFIX=SIZE")]
    [InlineData("[\"a/=1MiB", "PREFIX=SIZE")]
    [InlineData("a/=1MiB;b/=2MiB", "commas")]
    [InlineData("a/=1MiB b/=2MiB", "commas")]
    [InlineData("a/=200", "from 1KiB")]
    [InlineData("a/*=1MiB", "without a star")]
    [InlineData("a/=1MiB,a/=2MiB", "once")]
    public void A_quota_that_would_not_do_what_it_seems_to_do_is_refused(string items, string reason)
    {
        Assert.Empty(Quota.FromItems(items.Split(','), out var problem));
        Assert.Contains(reason, problem, StringComparison.Ordinal);
    }
}
