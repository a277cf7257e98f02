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

    [Fact]
    public void Revisions_are_exact_in_JavaScript_for_two_hundred_years() =>
        Assert.True(RestoredRevision.After(7, Now.AddYears(200)) < LargestExactInJavaScript);
}
