using Keva.Benchmarks.Scenarios;
using Keva.Tests;

namespace Keva.Cluster.Tests.Benchmarks;

[Trait(Tier.Name, Tier.Quick)]
public sealed class LockTenureTests
{
    [Theory]
    [InlineData(19, 1)]
    [InlineData(20, 0)]
    public void Two_holders_overlap_if_the_second_acquires_before_the_first_has_released(long acquired, int overlaps) => Assert.Equal(
        overlaps, LockTenure.Overlaps([new(Timestamp: 2, acquired, Released: 30), new(Timestamp: 1, Acquired: 10, Released: 20)]));
}
