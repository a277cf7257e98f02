using Keva.Node.Group.Health;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Raft.Progress;

namespace Keva.Tests.Health;

/// <summary>How a leader assesses its followers from their acknowledgements.</summary>
public sealed class FollowerWatchTests
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly FollowerWatch watch = new();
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
    private JournalCondition? said = JournalCondition.TakesWrites;

    [Fact]
    public void A_follower_that_has_all_serves_also_while_nobody_writes() =>
        Assert.Equal(MemberStanding.Serves, After(TimeSpan.FromMinutes(1)));

    [Fact]
    public void A_follower_serves_under_load_as_long_as_it_acknowledges_within_seconds()
    {
        After(TimeSpan.FromSeconds(5), writes: true);
        for (var i = 0; i < 100; i++)
        {
            follower = follower with { MatchIndex = new LogIndex(logEnd - 10) };
            Assert.Equal(MemberStanding.Serves, After(Step, writes: true));
        }
    }

    [Fact]
    public void A_follower_that_hangs_does_not_answer_although_its_connections_stand()
    {
        After(TimeSpan.FromSeconds(10));
        follower = follower with { IsActive = false };

        Assert.Equal(MemberStanding.Serves, After(FollowerWatch.MaxSilence - Step - Step));
        Assert.Equal(MemberStanding.Silent, After(Step + Step));
    }

    [Fact]
    public void A_follower_without_a_connection_does_not_answer()
    {
        After(TimeSpan.FromSeconds(10));
        isConnected = false;

        Assert.Equal(MemberStanding.Silent, After(Step));
    }

    [Theory]
    [InlineData(JournalCondition.DiskFull, MemberStanding.DiskFull)]
    [InlineData(JournalCondition.DiskStalls, MemberStanding.DiskStalls)]
    public void What_a_follower_says_of_its_disk_counts_also_if_it_may_not_answer_heartbeats(
        JournalCondition condition, MemberStanding expected)
    {
        After(TimeSpan.FromSeconds(10));
        said = condition;
        follower = follower with { IsActive = false };

        Assert.Equal(expected, After(TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public void Of_an_older_release_the_leader_finds_out_itself_that_its_disk_is_full()
    {
        said = null;
        follower = follower with { CanPersist = false };

        Assert.Equal(MemberStanding.DiskFull, After(Step));
    }

    [Fact]
    public void A_follower_that_answers_heartbeats_and_stores_nothing_has_a_disk_that_stalls()
    {
        After(TimeSpan.FromSeconds(10));
        logEnd++;

        Assert.Equal(MemberStanding.Serves, After(FollowerWatch.MaxLag - Step));
        Assert.Equal(MemberStanding.DiskStalls, After(TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public void A_follower_that_stores_what_it_is_sent_and_is_seconds_behind_lags()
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
    public void A_follower_that_gets_a_snapshot_lags_however_long_that_takes()
    {
        follower = follower with { State = ReplicationState.Snapshot, MatchIndex = LogIndex.Zero };

        Assert.Equal(MemberStanding.LagsBehind, After(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void A_new_leader_does_not_know_how_a_follower_does_before_it_has_acknowledged_anything()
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
            watch.Note(new LogIndex(logEnd), now);
            standing = watch.Judge(follower, isConnected, said, now);
        }

        return standing;
    }
}
