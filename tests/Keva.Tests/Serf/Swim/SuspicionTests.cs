using Keva.Serf;
using Keva.Serf.Swim;

namespace Keva.Tests.Serf.Swim;

/// <summary>How much time a suspected member has to refute the suspicion.</summary>
public sealed class SuspicionTests
{
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(24);

    [Theory]
    [InlineData(1, 4_000)]
    [InlineData(10, 4_000)]
    [InlineData(50, 6_792)]
    [InlineData(100, 8_000)]
    [InlineData(1_000, 12_000)]
    public void The_minimum_timeout_grows_with_the_logarithm_of_the_cluster_size(int nodes, int milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), Suspicion.MinTimeout(GossipTiming.Lan, nodes));

    [Fact]
    public void Confirmations_shorten_the_timeout_from_the_maximum_to_the_minimum()
    {
        var suspicion = new Suspicion("a", expectedConfirmations: 2, MinTimeout, MaxTimeout, start: TimeSpan.Zero);
        Assert.Equal(MaxTimeout, suspicion.Deadline);

        Assert.True(suspicion.Confirm("b"));
        Assert.InRange(suspicion.Deadline, TimeSpan.FromSeconds(11.3), TimeSpan.FromSeconds(11.4));

        Assert.True(suspicion.Confirm("c"));
        Assert.Equal(MinTimeout, suspicion.Deadline);
        Assert.False(suspicion.Confirm("d"));
    }

    [Fact]
    public void Duplicate_confirmations_and_the_original_accuser_do_not_count()
    {
        var suspicion = new Suspicion("a", expectedConfirmations: 2, MinTimeout, MaxTimeout, start: TimeSpan.Zero);

        Assert.False(suspicion.Confirm("a"));
        Assert.True(suspicion.Confirm("b"));
        Assert.False(suspicion.Confirm("b"));
        Assert.Equal(1, suspicion.Confirmations);
    }

    [Fact]
    public void The_timeout_is_the_minimum_if_no_confirmations_are_expected() =>
        Assert.Equal(MinTimeout, new Suspicion("a", expectedConfirmations: 0, MinTimeout, MaxTimeout, start: TimeSpan.Zero).Deadline);

    [Fact]
    public void A_late_confirmation_expires_the_suspicion_at_once()
    {
        var timers = new TimerQueue();
        var suspicion = new Suspicion("a", expectedConfirmations: 1, MinTimeout, MaxTimeout, start: TimeSpan.Zero);
        var hasExpired = false;
        suspicion.Arm(timers, () => hasExpired = true);
        timers.SetNow(TimeSpan.FromSeconds(10));
        timers.Run();
        Assert.False(hasExpired);

        suspicion.Confirm("b");
        suspicion.Arm(timers, () => hasExpired = true);
        timers.Run();

        Assert.True(hasExpired);
        Assert.Null(timers.NextDue);
    }
}
