using Keva.Node.Backups.Transfer;

namespace Keva.Tests.Node.Backups.Transfer;

public sealed class BackupThrottleTests
{
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    [Fact]
    public void A_backup_pauses_four_times_as_long_as_it_works_and_at_least_10_ms_at_a_time()
    {
        var pace = new BackupThrottle();
        var rests = Enumerable.Range(0, 100).Select(_ => pace.DelayAfter(Millisecond)).ToArray();

        Assert.InRange(rests.Sum(rest => rest.TotalMilliseconds), 390, 400);
        Assert.All(rests, rest => Assert.True(rest == TimeSpan.Zero || rest >= 10 * Millisecond));
    }

    [Fact]
    public void The_download_deadline_is_30_seconds_plus_one_second_per_mebibyte()
    {
        var pace = new BackupThrottle();
        Assert.Equal(TimeSpan.FromSeconds(30), pace.TimeLeft);
        pace.OnSent(10 << 20, TimeSpan.FromSeconds(35));
        Assert.Equal(TimeSpan.FromSeconds(5), pace.TimeLeft);
        pace.OnSent(0, TimeSpan.FromSeconds(10));
        Assert.Equal(TimeSpan.Zero, pace.TimeLeft);
    }
}
