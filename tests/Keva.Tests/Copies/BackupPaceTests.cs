using Keva.Node.Placement.Backups;

namespace Keva.Tests.Copies;

public sealed class BackupPaceTests
{
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    [Fact]
    public void It_rests_four_times_as_long_as_it_works_in_pieces_that_a_timer_can_keep()
    {
        var pace = new BackupPace();
        var rests = Enumerable.Range(0, 100).Select(_ => pace.Worked(Millisecond)).ToArray();

        Assert.InRange(rests.Sum(rest => rest.TotalMilliseconds), 390, 400);
        Assert.All(rests, rest => Assert.True(rest == TimeSpan.Zero || rest >= 10 * Millisecond));
    }

    [Fact]
    public void A_client_has_half_a_minute_and_a_second_more_for_each_mebibyte()
    {
        var pace = new BackupPace();
        Assert.Equal(TimeSpan.FromSeconds(30), pace.TimeLeft);
        pace.Sent(10 << 20, TimeSpan.FromSeconds(35));
        Assert.Equal(TimeSpan.FromSeconds(5), pace.TimeLeft);
        pace.Sent(0, TimeSpan.FromSeconds(10));
        Assert.Equal(TimeSpan.Zero, pace.TimeLeft);
    }
}
