using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Raft.Roles;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>
/// §3.4 leaves split votes to chance. Two servers that ask for pre-votes (§9.6) at the same moment can avoid a split vote.
/// </summary>
public sealed class CompetingPreCandidatesTests
{
    private static readonly Term Four = new(4);
    private static readonly EntryId Last = new(new LogIndex(1), new Term(1));

    [Theory]
    [InlineData(2, 3, RoleKind.Follower)]
    [InlineData(2, 1, RoleKind.PreCandidate)]
    internal void With_equal_logs_the_pre_candidate_with_the_lower_id_yields(int self, int other, RoleKind expected)
    {
        var server = Asking(self);
        server.Receive(other, new PreVoteRequest(Four, Last));

        Assert.Equal(new PreVoteResponse(Four, Granted: true), server.SingleSent<PreVoteResponse>(to: other));
        Assert.Equal((expected, new Term(3)), (server.Core.Role, server.Term));
    }

    [Fact]
    public void A_pre_candidate_that_yielded_votes_for_its_rival()
    {
        var server = Asking(2).Receive(3, new PreVoteRequest(Four, Last)).Receive(3, new PreVoteResponse(Four, Granted: true));
        server.Receive(3, new VoteRequest(Four, Last, LeadershipTransfer: false));

        Assert.Equal(new VoteResponse(Four, Granted: true), server.SingleSent<VoteResponse>(to: 3));
    }

    [Fact]
    public void A_pre_candidate_with_an_older_log_yields_regardless_of_its_id()
    {
        var server = Asking(2).Receive(1, new PreVoteRequest(Four, new EntryId(new LogIndex(2), new Term(2))));

        Assert.Equal(RoleKind.Follower, server.Core.Role);
    }

    [Fact]
    public void A_pre_candidate_does_not_yield_to_a_rival_with_an_older_log()
    {
        var server = Asking(2).Receive(3, new PreVoteRequest(Four, EntryId.Zero));

        Assert.Equal(new PreVoteResponse(new Term(3), Granted: false), server.SingleSent<PreVoteResponse>(to: 3));
        Assert.Equal(RoleKind.PreCandidate, server.Core.Role);
    }

    private static ServerUnderTest Asking(int self)
    {
        var server = new ServerUnderTest(self, ServerSetup.InTerm(3, "1:a"));
        server.Tick(ServerUnderTest.Options.ElectionTicks);
        Assert.Equal(RoleKind.PreCandidate, server.Core.Role);
        return server;
    }
}
