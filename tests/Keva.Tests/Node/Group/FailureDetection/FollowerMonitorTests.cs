using Keva.Node.Group.FailureDetection;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Raft.Progress;

namespace Keva.Tests.Node.Group.FailureDetection;

/// <summary>How a leader assesses its followers from their acknowledgements.</summary>
public sealed class FollowerMonitorTests
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly FollowerMonitor monitor = new();
    private TimeSpan now = TimeSpan.FromHours(1);
    private long logEnd = 100;
    private FollowerStatus follower = new(
        new NodeId(2),
        ReplicationState.Replicate,
        new LogIndex(100),
        new LogIndex(101),
        new LogIndex(100),
        StateHashMark.None,
        CanPersist: true,
        IsActive: true);

    private bool isConnected = true;
    private JournalCondition? reported = JournalCondition.TakesWrites;

    [Fact]
    public void An_up_to_date_follower_is_healthy_without_writes() =>
        Assert.Equal(MemberStanding.Serves, After(TimeSpan.FromMinutes(1)));

    [Fact]
    public void A_follower_under_load_is_healthy_if_it_acknowledges_within_seconds()
    {
        After(TimeSpan.FromSeconds(5), writes: true);
        for (var i = 0; i < 100; i++)
        {
            follower = follower with { MatchIndex = new LogIndex(logEnd - 10) };
            Assert.Equal(MemberStanding.Serves, After(Step, writes: true));
        }
    }

    [Fact]
    public void A_connected_follower_that_hangs_counts_as_silent_after_a_timeout()
    {
        After(TimeSpan.FromSeconds(10));
        follower = follower with { IsActive = false };

        Assert.Equal(MemberStanding.Serves, After(FollowerMonitor.MaxSilence - Step - Step));
        Assert.Equal(MemberStanding.Silent, After(Step + Step));
    }

    [Fact]
    public void A_disconnected_follower_counts_as_silent_at_once()
    {
        After(TimeSpan.FromSeconds(10));
        isConnected = false;

        Assert.Equal(MemberStanding.Silent, After(Step));
    }

    [Theory]
    [InlineData(JournalCondition.DiskFull, MemberStanding.DiskFull)]
    [InlineData(JournalCondition.DiskStalls, MemberStanding.DiskStalls)]
    internal void A_reported_disk_problem_takes_precedence_over_missed_heartbeats(JournalCondition condition, MemberStanding expected)
    {
        After(TimeSpan.FromSeconds(10));
        reported = condition;
        follower = follower with { IsActive = false };

        Assert.Equal(expected, After(TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public void The_leader_detects_the_full_disk_of_a_follower_that_sends_no_health_reports()
    {
        reported = null;
        follower = follower with { CanPersist = false };

        Assert.Equal(MemberStanding.DiskFull, After(Step));
    }

    [Fact]
    public void A_follower_that_answers_heartbeats_but_stores_no_entries_lags_unless_it_reports_its_disk()
    {
        After(TimeSpan.FromSeconds(10));
        logEnd++;

        Assert.Equal(MemberStanding.Serves, After(FollowerMonitor.MaxLag - Step));
        Assert.Equal(MemberStanding.LagsBehind, After(TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public void A_slow_follower_counts_as_lagging_until_it_catches_up()
    {
        After(TimeSpan.FromSeconds(10), writes: true);
        for (var i = 0; i < 50; i++)
        {
            follower = follower with { MatchIndex = follower.MatchIndex.Next() };
            After(Step, writes: true);
        }

        Assert.Equal(MemberStanding.LagsBehind, After(Step, writes: true));
        follower = follower with { MatchIndex = new LogIndex(logEnd) };
        Assert.Equal(MemberStanding.Serves, After(Step));
    }

    [Fact]
    public void A_follower_counts_as_lagging_while_it_receives_a_snapshot()
    {
        follower = follower with { State = ReplicationState.Snapshot, MatchIndex = LogIndex.Zero };

        Assert.Equal(MemberStanding.LagsBehind, After(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void The_health_of_a_follower_is_unknown_until_its_first_acknowledgement()
    {
        follower = follower with { MatchIndex = LogIndex.Zero };
        Assert.Equal(MemberStanding.Unknown, After(Step));

        follower = follower with { MatchIndex = new LogIndex(logEnd) };
        Assert.Equal(MemberStanding.Serves, After(Step));
    }

    private MemberStanding After(TimeSpan time, bool writes = false)
    {
        var standing = MemberStanding.Unknown;
        for (var end = now + time; now < end;)
        {
            now += Step;
            logEnd += writes ? 10 : 0;
            monitor.SampleLastIndex(new LogIndex(logEnd), now);
            standing = monitor.Evaluate(follower, isConnected, reported, now);
        }

        return standing;
    }
}
