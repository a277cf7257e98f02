using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.History;

public sealed class HistoryCheckTests
{
    [Theory]
    [InlineData("1:a")]
    [InlineData("1:a 1:x 1:y 1:z")]
    public void A_follower_that_lacks_what_it_has_acknowledged_neither_applies_nor_votes(string oldLog)
    {
        var leader = Server(1, "1:a").Elect();
        var healthy = Server(3, "1:a");
        Run(leader.Propose("b"), Server(2, "1:a"), healthy);
        var old = Server(2, oldLog);

        Run(leader, old, healthy);

        Assert.Equal([null, QuarantineReason.OldDirectory, null], Verdicts(leader, old, healthy));
        Assert.Equal("", old.AppliedText);
        old.Forget().Tick(50).Receive(3, new VoteRequest(new Term(9), leader.Log.LastEntry, LeadershipTransfer: true));
        Assert.Empty(old.Sent);
    }

    [Fact]
    public void A_follower_that_loses_unsynced_entries_in_a_crash_catches_up()
    {
        var (leader, crashing, healthy) = (Server(1, "1:a").Elect(), Server(2, "1:a"), Server(3, "1:a"));
        Run(leader, crashing, healthy);
        crashing.HoldsWrites = true;
        Run(leader.Propose("b"), crashing, healthy);
        crashing.Restart().HoldsWrites = false;

        Run(leader, crashing, healthy);

        Assert.Equal(("1:a 2:- 2:b", 0), (crashing.AppliedText, crashing.Core.Contradictions));
    }

    [Theory]
    [InlineData(0, true, true)]
    [InlineData(1, true, false)]
    [InlineData(0, false, false)]
    public void Only_an_established_leader_that_answers_the_open_probe_gives_a_verdict(int age, bool isEstablished, bool isProof)
    {
        var follower = Server(2, "1:a").Receive(1, new CommitNotice(new Term(1), LogIndex.Zero));
        var number = follower.SingleSent<HistoryProbe>().Number - age;

        follower.Receive(1, new HistoryAnswer(new Term(1), number, new EntryId(new LogIndex(5), new Term(1)), false, false, isEstablished));

        Assert.Equal(isProof, follower.Core.Quarantine is not null);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(9, false)]
    [InlineData(9, true)]
    public void A_follower_keeps_committed_entries_that_the_leader_lacks(int newEntries, bool isTrimmed)
    {
        var (leader, lagging, intact) = (Server(1, "1:a").Elect(), Server(2, "1:a"), Intact(3));
        Run(leader.Propose([.. "bcdefghij"[..newEntries].Select(letter => $"{letter}")]), lagging);
        if (isTrimmed)
        {
            leader.Machine.TakeCheckpoint();
        }

        Run(leader, lagging, intact);

        Assert.Equal([null, null, QuarantineReason.HistoryDiffers], Verdicts(leader, lagging, intact));
        Assert.Equal(("1:a 1:x 1:y 1:z", 0), (intact.LogText, intact.Machine.Begun.Count));
        Assert.Equal(LogIndex.Zero, leader.Core.Followers.Last().MatchIndex);
    }

    [Fact]
    public void A_leader_commits_nothing_if_the_majority_has_another_history()
    {
        var (leader, second, third) = (Server(1, "1:a").Elect(), Intact(2), Intact(3));

        Run(leader, second, third);

        Assert.Equal([null, QuarantineReason.HistoryDiffers, QuarantineReason.HistoryDiffers], Verdicts(leader, second, third));
        Assert.Equal((LogIndex.Zero, false), (leader.Log.CommitIndex, leader.Driver.IsLeader));
    }

    [Fact]
    public void A_leader_ignores_a_follower_that_has_acknowledged_entries_beyond_the_log()
    {
        var leader = Clusters.LeaderOfThree();

        leader.Receive(2, new HeartbeatResponse(leader.Term, 99, LogIndex.Zero, StateHashMark.None, CanPersist: true, TimeSpan.Zero));
        leader.Receive(2, new AppendEntriesAccepted(leader.Term, new LogIndex(2)));
        leader.Propose("a").Receive(2, new AppendEntriesAccepted(leader.Term, new LogIndex(2)));

        Assert.Equal((new LogIndex(1), 2), (leader.Log.CommitIndex, leader.Core.Contradictions));
        Assert.Equal([ServerUnderTest.Node(2)], leader.Core.FollowersWithOtherHistory);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void The_majority_decides_whose_state_is_wrong_and_goes_on(int faulty)
    {
        ServerUnderTest[] servers = [Server(1, "1:a").Elect(), Server(2, "1:a"), Server(3, "1:a")];
        Run(servers);
        foreach (var server in servers)
        {
            server.Driver.OnApplied(new LogIndex(2), new StateHashMark(new LogIndex(2), server == servers[faulty] ? 1u : 2u));
        }

        Run(servers);

        Assert.Equal(QuarantineReason.StateDiffers, servers[faulty].Core.Quarantine);
        Assert.Single(servers, server => server.Core.Quarantine is not null || server.Core.IsContradicted);
        Assert.Single(servers, server => server.Driver.IsLeader);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public void A_follower_takes_nothing_from_a_second_leader_of_its_term(int secondLeader, bool hasRestarted)
    {
        var (first, intact) = (Server(1, "1:a").Elect(), Server(3, "1:a"));
        Run(first.Propose("x"), intact);
        intact = hasRestarted ? intact.Restart() : intact.Tick(secondLeader == 1 ? 0 : 50);
        var (second, lagging) = (Server(secondLeader, "1:a").Tick().Restart().Elect(), Server(3 - secondLeader, "1:a"));
        Run(second.Propose("y", "z"), lagging);
        intact.Read();

        Run(second, lagging, intact);

        Assert.Equal([null, null, QuarantineReason.HistoryDiffers], Verdicts(second, lagging, intact));
        Assert.Equal(("1:a 2:- 2:x", 0), (intact.LogText, intact.Reads.Count));
    }

    [Fact]
    public void A_follower_appends_the_first_entries_of_a_leader_as_soon_as_its_probe_is_answered()
    {
        var (leader, follower) = (Server(1, "1:a").Elect(), Server(2, "1:a"));
        follower.Receive(1, leader.SingleSent<AppendEntriesRequest>(to: 2));
        Assert.Equal("1:a", follower.LogText);

        follower.Receive(1, leader.Receive(2, follower.SingleSent<HistoryProbe>()).SingleSent<HistoryAnswer>());

        Assert.Equal(new LogIndex(2), follower.SingleSent<AppendEntriesAccepted>().MatchIndex);
    }

    private static ServerUnderTest Server(int number, string log)
    {
        var options = ServerUnderTest.Options with { RetainedLogEntries = 0 };
        return new(number, ServerSetup.InTerm(1, log) with { Options = options, ElectionDelay = number, ProbesLeaders = true });
    }

    private static ServerUnderTest Intact(int number)
    {
        var commit = new CommitNotice(new Term(1), new LogIndex(4));
        var server = Server(number, "1:a 1:x 1:y 1:z").Receive(1, commit);
        var answer = new HistoryAnswer(commit.Term, server.SingleSent<HistoryProbe>().Number, EntryId.Zero, false, false, true);
        return server.Receive(1, answer).Receive(1, commit).Forget();
    }

    private static QuarantineReason?[] Verdicts(params ServerUnderTest[] servers) => [.. servers.Select(server => server.Core.Quarantine)];

    /// <summary>Runs the servers for eight election timeouts. Each message arrives twice.</summary>
    private static void Run(params ServerUnderTest[] servers)
    {
        for (var tick = 0; tick < 8 * ServerUnderTest.Options.ElectionTicks; tick++)
        {
            foreach (var server in servers)
            {
                var from = (int)server.Id.Value;
                foreach (var (to, message) in server.Tick().TakeSent())
                {
                    servers.FirstOrDefault(other => other.Id == to)?.Receive(from, message).Receive(from, message);
                }
            }
        }
    }
}
