using Keva.Node.Group.Consensus;

namespace Keva.Tests.Node.Group.Consensus;

public sealed class SuspendDetectorTests
{
    private static readonly TimeSpan Lease = TimeSpan.FromMilliseconds(400);

    private readonly SettableClock clock = new();
    private readonly SuspendDetector standstill;

    public SuspendDetectorTests() => standstill = new SuspendDetector(clock, () => clock.Elapsed, Lease);

    [Fact]
    public void After_a_machine_suspension_leases_are_distrusted_for_one_lease_duration()
    {
        standstill.Check();
        clock.Advance(TimeSpan.FromMinutes(5));
        Assert.True(standstill.CanTrustLeases());

        clock.Set(TimeSpan.FromSeconds(30));
        Assert.False(standstill.CanTrustLeases());
        clock.Advance(Lease - TimeSpan.FromMilliseconds(1));
        Assert.False(standstill.CanTrustLeases());
        clock.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(standstill.CanTrustLeases());
    }

    [Fact]
    public void Small_clock_drift_does_not_invalidate_a_lease()
    {
        for (var i = 0; i < 100; i++)
        {
            clock.Advance(TimeSpan.FromMilliseconds(25));
            clock.Set(TimeSpan.FromMilliseconds(1));
            Assert.True(standstill.CanTrustLeases());
        }
    }
}
