using Keva.Cli.Hosting;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class YoungGenerationTests
{
    private const long Mebibyte = 1 << 20;
    private const long RuntimeBudget = 20 * Mebibyte;

    [Theory]
    [InlineData(0, 0.5, 15)]
    [InlineData(0, 5, 60)]
    [InlineData(160, 5, 30)]
    [InlineData(1000, 5, 0)]
    [InlineData(0, 50, 0)]
    public void Only_a_small_and_quiet_node_gets_additional_collections(long dataMebibytes, double mebibytesPerSecond, int inOneMinute)
    {
        var young = new YoungGeneration();
        var (collections, forced, allocatedAtCollection) = (0, 0, 0L);
        for (var tick = 1; tick <= 600; tick++)
        {
            var allocated = (long)(tick * mebibytesPerSecond * Mebibyte / 10);
            if (allocated - allocatedAtCollection >= RuntimeBudget)
            {
                (collections, allocatedAtCollection) = (collections + 1, allocated);
            }

            if (young.Tick(TimeSpan.FromMilliseconds(100), collections, dataMebibytes * Mebibyte, allocated))
            {
                (collections, forced, allocatedAtCollection) = (collections + 1, forced + 1, allocated);
            }
        }

        Assert.Equal(inOneMinute, forced);
    }
}
