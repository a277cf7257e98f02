using System.Diagnostics;
using System.Globalization;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Extensions;

/// <summary>An application whose cache is gone.</summary>
public sealed class LostCacheTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(nameof(UnixSignal.Stop))]
    [InlineData(nameof(UnixSignal.Kill))]
    public async Task Only_the_first_web_request_waits_for_a_frozen_or_dead_cluster(string signal)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        using var application = new ApplicationUnderTest(cluster.Nodes, TimeSpan.FromSeconds(2));
        await application.Cache.SetAsync("warm", 1);
        cluster.Nodes[0].Process.Send(Enum.Parse<UnixSignal>(signal));

        var first = await OpenPageAsync(application, -1);
        var others = TimeSpan.Zero;
        for (var i = 0; i < 40; i++)
        {
            others += await OpenPageAsync(application, i);
        }

        output.WriteLine($"the first page took {first.TotalMilliseconds:f0} ms, 40 others {others.TotalMilliseconds:f0} ms");

        // If each page waited for the cluster, each would take two seconds.
        Assert.InRange(others, TimeSpan.Zero, TimeSpan.FromSeconds(10));
    }

    private static async Task<TimeSpan> OpenPageAsync(ApplicationUnderTest application, int number)
    {
        var began = Stopwatch.GetTimestamp();
        Assert.Equal(
            number,
            await application.Cache.GetOrCreateAsync(number.ToString(CultureInfo.InvariantCulture), _ => ValueTask.FromResult(number)));
        return Stopwatch.GetElapsedTime(began);
    }
}
