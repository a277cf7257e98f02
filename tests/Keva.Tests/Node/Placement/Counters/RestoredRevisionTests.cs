using Keva.Node.Placement.Counters;

namespace Keva.Tests.Node.Placement.Counters;

public sealed class RestoredRevisionTests
{
    private const long LargestExactInJavaScript = 1L << 53;

    private static readonly DateTimeOffset Now = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_later_restore_starts_above_all_revisions_that_an_earlier_restore_can_have_issued()
    {
        var first = RestoredRevision.After(7, Now);
        var second = RestoredRevision.After(7, Now.AddHours(1));

        Assert.True(second - first >= 3_600L * 1_000_000);
        Assert.True(RestoredRevision.After(first, Now) > first);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(11)]
    [InlineData(12)]
    [InlineData(400)]
    public void Repeated_restores_from_a_restored_cluster_start_at_increasing_revisions(int daysAfterRestore)
    {
        var (revision, taken) = (RestoredRevision.After(7, Now) + 500, Now.AddDays(daysAfterRestore));

        var starts = Enumerable.Range(0, 1_000).Select(hour => RestoredRevision.After(revision, taken.AddHours(hour), taken)).ToArray();

        Assert.True(starts[0] > revision);
        Assert.All(starts.Zip(starts.Skip(1)), pair => Assert.Equal(3_600L * 1_000_000, pair.Second - pair.First));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(-30)]
    [InlineData(0)]
    [InlineData(30)]
    public void A_restore_starts_above_the_revisions_of_all_repairs_since_the_backup(int? daysAheadOfClock)
    {
        var saved = daysAheadOfClock is { } days ? RestoredRevision.After(7, Now.AddDays(days)) : 7;
        var revision = saved;

        for (var second = 1; second <= 100; second++)
        {
            var unseen = revision + 500_000;
            revision = RestoredRevision.After(revision, Now.AddSeconds(second));
            Assert.True(revision > unseen);
        }

        Assert.True(RestoredRevision.After(saved, Now.AddSeconds(101), Now) > revision);
    }

    [Fact]
    public void A_few_seconds_of_clock_skew_put_the_revision_of_a_repair_at_most_a_minute_ahead()
    {
        var recovered = RestoredRevision.After(7, Now);

        var rebuilt = RestoredRevision.After(recovered, Now.AddSeconds(-5));

        Assert.InRange(rebuilt, recovered + 1, RestoredRevision.After(7, Now.AddMinutes(1)));
    }

    [Theory]
    [InlineData(0, 50)]
    [InlineData(0, 5_000)]
    [InlineData(30, 50)]
    [InlineData(30, 5_000)]
    public void A_restore_starts_above_rapid_repair_revisions_despite_skew(int daysAheadOfClock, int skewMilliseconds)
    {
        var saved = RestoredRevision.After(7, Now.AddDays(daysAheadOfClock).AddHours(-1));
        var revision = saved;

        for (var step = 0; step < 200; step++)
        {
            var next = RestoredRevision.After(revision, Now.AddMilliseconds((10 * step) - (step % 2 * skewMilliseconds)));
            Assert.True(next > revision);
            revision = next;
        }

        Assert.True(RestoredRevision.After(saved, Now.AddMinutes(2), Now) > revision);
    }

    [Fact]
    public void A_restore_raises_the_revision_by_at_least_MinStep_if_the_clock_is_clearly_wrong()
    {
        var revision = RestoredRevision.After(7, Now);

        Assert.True(RestoredRevision.After(revision, Now.AddHours(1), Now.AddDays(1)) >= revision + RestoredRevision.MinStep);
        Assert.True(RestoredRevision.After(7, DateTimeOffset.UnixEpoch.AddMinutes(1)) >= 7 + RestoredRevision.MinStep);
    }

    [Fact]
    public void Revisions_are_exact_in_JavaScript_for_two_hundred_years() =>
        Assert.True(RestoredRevision.After(7, Now.AddYears(200)) < LargestExactInJavaScript);
}
