using System.Diagnostics;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Failures;

/// <summary>Leaders that die as by <c>kill -9</c> while clients work, and how long the clients wait for a new leader.</summary>
[Trait(Tier.Name, Tier.Timed)]
public sealed class FailoverTests(ITestOutputHelper output)
{
    private static readonly TimeSpan FailoverLimit = TimeLimit.OfSeconds(1.5);

    [Theory]
    [InlineData(3, 2)]
    [InlineData(5, 1)]
    public async Task Writes_resume_within_1500_ms_of_a_leader_crash_and_no_acknowledged_write_is_lost(
        int size, int rounds)
    {
        await using var scenario = await FaultScenario.StartAsync(output, size, settings: ElectionTimeouts.Quick);
        var gaps = new List<TimeSpan>();
        for (var round = 0; round < rounds; round++)
        {
            var leader = await scenario.Cluster.LeaderAsync();
            var moment = Stopwatch.GetTimestamp();
            await leader.KillAsync();
            gaps.Add(await scenario.Clients.GapAfterAsync(moment));
            await scenario.Clients.WaitForMoreAsync(100);
            leader.Start();
            await leader.WaitUntilReadyAsync();
        }

        await scenario.AssertConsistentAsync();
        output.WriteLine($"failover: {string.Join(", ", gaps.Select(gap => $"{gap.TotalMilliseconds:f0} ms"))}");
        Assert.All(gaps, gap => Assert.True(gap <= FailoverLimit, $"writes stood still for {gap.TotalMilliseconds:f0} ms"));
    }
}
