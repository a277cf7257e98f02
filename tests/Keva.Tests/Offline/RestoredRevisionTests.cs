using Keva.Node.Base;

namespace Keva.Tests.Offline;

public sealed class RestoredRevisionTests
{
    private const long LargestExactInJavaScript = 1L << 53;

    private static readonly DateTimeOffset Now = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_later_restore_begins_above_all_that_an_earlier_one_can_have_given()
    {
        var first = RestoredRevision.After(7, Now);
        var second = RestoredRevision.After(7, Now.AddHours(1));

        Assert.True(second - first >= 3_600L * 1_000_000);
        Assert.True(RestoredRevision.After(first, Now) - first >= RestoredRevision.SmallestStep);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(11)]
    [InlineData(12)]
    [InlineData(400)]
    public void Each_restore_of_a_backup_of_a_restored_cluster_begins_above_the_one_before(int daysAfterRestore)
    {
        var (revision, taken) = (RestoredRevision.After(7, Now) + 500, Now.AddDays(daysAfterRestore));

        var starts = Enumerable.Range(0, 1_000).Select(hour => RestoredRevision.After(revision, taken.AddHours(hour), taken)).ToArray();

        Assert.True(starts[0] >= revision + RestoredRevision.SmallestStep);
        Assert.All(starts.Zip(starts.Skip(1)), pair => Assert.Equal(3_600L * 1_000_000, pair.Second - pair.First));
    }

    [Fact]
    public void Revisions_are_exact_in_JavaScript_for_two_hundred_years() =>
        Assert.True(RestoredRevision.After(7, Now.AddYears(200)) < LargestExactInJavaScript);
}
