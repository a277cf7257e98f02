using Keva.Node.Routing;
using Keva.Store.Commands;
using static Keva.Tests.Node.Placement.Moves.MovingCluster;

namespace Keva.Tests.Node.Routing;

public sealed class KeyUsageTests
{
    private readonly KeyUsage use = new();

    [Theory]
    [InlineData("account/1", "account/2", "account/")]
    [InlineData("order/42/a", "order/42/b", "order/42/")]
    [InlineData("job:1", "log/a/b", "job: log/")]
    [InlineData("a", "a", "")]
    public void A_conditional_transaction_records_the_common_prefix_of_its_keys(string one, string other, string kept)
    {
        use.Record(Set(other) with { If = [Condition.Exists(Bytes(one))] });

        Assert.Equal(kept, string.Join(' ', use.All.Select(prefix => prefix.Prefix)));
    }

    [Fact]
    public void A_batch_of_unconditional_writes_records_no_prefix()
    {
        use.Record(Set("a", "b"));

        Assert.Empty(use.All);
    }

    [Theory]
    [InlineData("app/")]
    [InlineData("flat")]
    [InlineData("😀")]
    public void Many_recorded_prefixes_merge_into_a_few_that_cover_no_unrelated_key(string beginning)
    {
        var deleted = Enumerable.Range(0, 2000).Select(number => $"{beginning}{number}😀").ToList();

        deleted.ForEach(prefix => use.Record(Bytes(prefix), KeepReason.PrefixDeletes));

        var kept = use.All;
        Assert.InRange(kept.Count, 1, KeyUsage.MaxCount);
        Assert.All(deleted, prefix => Assert.Contains(kept, one => prefix.StartsWith(one.Prefix, StringComparison.Ordinal)));
        Assert.All(kept, one => Assert.StartsWith(beginning, one.Prefix, StringComparison.Ordinal));
    }
}
