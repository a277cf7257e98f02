using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>
/// §3.6.1: "the voter denies its vote if its own log is more up-to-date than that of the candidate"; the later last term
/// counts, and at equal terms the longer log. The same goes for pre-votes (§9.6).
/// </summary>
public sealed class ElectionRestrictionTests
{
    [Theory]
    [InlineData("", 0, 0, true)]
    [InlineData("1:a", 0, 0, false)]
    [InlineData("1:a", 1, 1, true)]
    [InlineData("1:a", 2, 1, true)]
    [InlineData("1:a 1:b", 1, 1, false)]
    [InlineData("1:a 1:b 1:c", 1, 2, true)]
    [InlineData("1:a 2:b", 5, 1, false)]
    [InlineData("1:a 2:b", 2, 2, true)]
    [InlineData("2:a", 1, 3, true)]
    public void Only_a_candidate_whose_log_is_at_least_as_up_to_date_gets_the_vote(string log, long lastIndex, long lastTerm, bool granted)
    {
        var last = new EntryId(new LogIndex(lastIndex), new Term(lastTerm));
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3, log)).Tick(ServerUnderTest.Options.ElectionTicks - 1);
        server.Do(driver => driver.OnJournalStalled()).Tick(ServerUnderTest.Options.ElectionTicks).Forget();

        server.Receive(2, new PreVoteRequest(new Term(4), last));
        Assert.Equal(granted, server.SingleSent<PreVoteResponse>().Granted);
        server.Receive(2, new VoteRequest(new Term(4), last, LeadershipTransfer: false));
        Assert.Equal(granted, server.SingleSent<VoteResponse>().Granted);
    }

    [Theory]
    [InlineData(6, 3, false)]
    [InlineData(9, 2, false)]
    [InlineData(7, 3, true)]
    [InlineData(1, 4, true)]
    public void A_server_that_deleted_its_log_votes_only_for_candidates_at_least_as_up_to_date_as_that_log(
        long lastIndex,
        long lastTerm,
        bool granted)
    {
        var log = new RaftLog(EntryId.Zero, [], LogIndex.Zero) { Forgotten = new EntryId(new LogIndex(7), new Term(3)) };
        var core = new RaftCore(
            ServerUnderTest.Options,
            ServerUnderTest.Node(1),
            new HardState(new Term(3), NodeId.None),
            log,
            ClusterConfiguration.Empty,
            new Random(1),
            ServerUnderTest.PlainPolicy);
        for (var tick = 0; tick < ServerUnderTest.Options.ElectionTicks; tick++)
        {
            core.Tick();
        }

        core.Step(
            ServerUnderTest.Node(2),
            new VoteRequest(new Term(5), new EntryId(new LogIndex(lastIndex), new Term(lastTerm)), LeadershipTransfer: false));

        Assert.Equal(new VoteResponse(new Term(5), granted), Assert.Single(core.TakeReady(0).Messages).Message);
    }

    /// <summary>A refusal leaves the vote for another candidate of the term.</summary>
    [Fact]
    public void A_candidate_that_was_refused_for_its_log_does_not_use_up_the_vote()
    {
        var server = new ServerUnderTest(
            1, new ServerSetup { Log = "1:a", HardState = new HardState(new Term(1), NodeId.None), ElectionDelay = 9 })
            .Tick(ServerUnderTest.Options.ElectionTicks);
        server.Receive(2, new VoteRequest(new Term(4), EntryId.Zero, LeadershipTransfer: false));
        server.Receive(3, new VoteRequest(new Term(4), new EntryId(new LogIndex(1), new Term(1)), LeadershipTransfer: false));

        Assert.False(server.SingleSent<VoteResponse>(to: 2).Granted);
        Assert.True(server.SingleSent<VoteResponse>(to: 3).Granted);
    }

    /// <summary>The last entry counts even when the log before it was trimmed.</summary>
    [Fact]
    public void A_server_with_a_compacted_log_compares_candidates_with_its_snapshot()
    {
        var server = new ServerUnderTest(1);
        foreach (var number in Enumerable.Range(0, 2))
        {
            server.Receive(2, Snapshots.Chunk(2, "1:a 1:b 2:c", number));
        }

        server.Tick(ServerUnderTest.Options.ElectionTicks).Forget();
        server.Receive(3, new PreVoteRequest(new Term(3), new EntryId(new LogIndex(9), new Term(1))));
        Assert.False(server.SingleSent<PreVoteResponse>().Granted);
        server.Forget().Receive(3, new PreVoteRequest(new Term(3), new EntryId(new LogIndex(3), new Term(2))));
        Assert.True(server.SingleSent<PreVoteResponse>().Granted);
    }
}
