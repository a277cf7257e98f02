using Keva.Cli.Commands.Verification;
using Keva.Tests;

namespace Keva.Cluster.Tests.Verification;

/// <summary>The pauses between acknowledged writes, and the failures that have caused them. The moments are milliseconds.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class OutageLogTests
{
    private readonly OutageLog log = new(ticksPerSecond: 1000);

    [Fact]
    public void A_pause_lasts_from_the_first_write_attempt_to_the_next_acknowledged_write()
    {
        var pauses = new WritePauses();
        pauses.Begin(1000);
        Assert.Equal(new WritePause(1000, 1010), pauses.End(1010, isAcknowledged: true));

        // Nobody wants to write for a second. Then a write fails, and the next one succeeds.
        pauses.Begin(2000);
        Assert.Null(pauses.End(2100, isAcknowledged: false));
        pauses.Begin(2200);
        Assert.Equal(new WritePause(2000, 2300), pauses.End(2300, isAcknowledged: true));
        Assert.Null(pauses.Unfinished(5000));
    }

    [Fact]
    public void An_unfinished_pause_starts_at_the_last_acknowledged_write()
    {
        var pauses = new WritePauses();
        pauses.Begin(1000);
        pauses.Begin(1001);
        pauses.End(1010, isAcknowledged: true);

        Assert.Equal(new WritePause(1010, 4000), pauses.Unfinished(4000));
    }

    [Fact]
    public void A_write_pause_is_matched_to_its_failure_whichever_is_recorded_first()
    {
        var (killed, hung, later) = (Failure(10_000), Failure(20_000), Failure(40_000));
        log.Add(killed);
        log.Add(new WritePause(10_001, 10_800));
        log.Add(new WritePause(20_002, 21_500));
        log.Add(hung);
        log.Add(later);
        log.Add(new WritePause(40_003, 40_010));

        Assert.Equal([799L, 1498L, 0L], log.Failures.Select(failure => failure.LongestPause));
        Assert.Equal(new WritePause(20_002, 21_500), log.Longest);
    }

    [Fact]
    public void The_failure_log_is_bounded_but_counts_all_failures()
    {
        for (var i = 0; i < OutageLog.MaxOutages + 5; i++)
        {
            log.Add(Failure(1000 * i));
        }

        Assert.Equal((OutageLog.MaxOutages, OutageLog.MaxOutages + 5), (log.Failures.Count, log.Count));
    }

    private static NodeOutage Failure(long began) => new("host1", wasLeader: true, "it was killed", began);
}
