using Keva.Node.Group.Consensus;

namespace Keva.Tests.Consensus;

public sealed class StandstillTests
{
    private static readonly TimeSpan Lease = TimeSpan.FromMilliseconds(400);

    private readonly SteeredClock clock = new();
    private readonly Standstill standstill;

    public StandstillTests() => standstill = new Standstill(clock, () => clock.Elapsed, Lease);

    [Fact]
    public void After_a_machine_suspension_leases_are_distrusted_for_one_lease_duration()
    {
        standstill.Look();
        clock.Advance(TimeSpan.FromMinutes(5));
        Assert.True(standstill.IsOver());

        clock.Set(TimeSpan.FromSeconds(30));
        Assert.False(standstill.IsOver());
        clock.Advance(Lease - TimeSpan.FromMilliseconds(1));
        Assert.False(standstill.IsOver());
        clock.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(standstill.IsOver());
    }

    [Fact]
    public void Small_clock_drift_does_not_invalidate_a_lease()
    {
        for (var i = 0; i < 100; i++)
        {
            clock.Advance(TimeSpan.FromMilliseconds(25));
            clock.Set(TimeSpan.FromMilliseconds(1));
            Assert.True(standstill.IsOver());
        }
    }
}
