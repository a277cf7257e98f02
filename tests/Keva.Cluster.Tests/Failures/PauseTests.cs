using System.Diagnostics;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Failures;

/// <summary>Nodes that pause for a while, as on a frozen machine, and then resume unaware of the pause.</summary>
public sealed class PauseTests(ITestOutputHelper output)
{
    // Longer than the longest election timeout.
    private static readonly TimeSpan LeaderPause = TimeSpan.FromSeconds(1.5);

    [Fact]
    public async Task A_paused_leader_serves_no_stale_read_after_resuming()
    {
        await using var scenario = await FaultScenario.StartAsync(output, settings: ElectionTimeouts.Quick);
        var leader = await scenario.Cluster.LeaderAsync();
        var paused = Stopwatch.GetTimestamp();
        leader.Pause();
        await scenario.WaitForOtherLeaderAsync(leader, scenario.Cluster.AllBut(leader));
        await scenario.Clients.GapAfterAsync(paused);
        await Eventually.BecomesTrueAsync(() => Stopwatch.GetElapsedTime(paused) >= LeaderPause, "the pause is over");
        leader.Resume();
        await scenario.AssertConsistentAsync();
    }
}
