using Keva.AspNetCore;

namespace Keva.Tests.Extensions;

public sealed class LocalWindowsTests
{
    private readonly ManualTime clock = new();
    private readonly LocalWindows windows;

    public LocalWindowsTests() => windows = new LocalWindows(new KevaRateLimiterOptions { PermitLimit = 2, MaxPartitions = 2 }, clock);

    [Fact]
    public void A_window_counts_the_permits_of_the_cluster_too_and_ends_after_its_time()
    {
        windows.Add(1, permits: 1);
        clock.Skip(TimeSpan.FromSeconds(20));

        Assert.True(windows.TryTake(1, permits: 1, out _));
        Assert.False(windows.TryTake(1, permits: 1, out var timeLeft));
        Assert.Equal(TimeSpan.FromSeconds(40), timeLeft);
        Assert.True(windows.TryTake(2, permits: 2, out _));

        clock.Skip(timeLeft);
        Assert.True(windows.TryTake(1, permits: 2, out _));
        Assert.False(windows.TryTake(2, permits: 1, out _));
    }

    [Fact]
    public void A_flood_of_partitions_displaces_only_the_oldest_windows_without_a_key()
    {
        for (UInt128 partition = 1; partition <= 5; partition++)
        {
            Assert.Equal(partition <= 2, windows.MayHaveKey(partition));
            Assert.True(windows.TryTake(partition, permits: 2, out _));
        }

        Assert.All<UInt128>([1, 2, 4, 5], partition => Assert.False(windows.TryTake(partition, permits: 1, out _)));
        Assert.True(windows.TryTake(3, permits: 1, out _));

        clock.Skip(TimeSpan.FromMinutes(1));
        Assert.True(windows.MayHaveKey(5));
    }
}
