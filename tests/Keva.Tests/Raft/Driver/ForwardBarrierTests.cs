using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Driver;

/// <summary>
/// A message that forwards a follower's proposals can get lost or arrive late. The leader reports the highest index at which its log can
/// contain those proposals. The follower thus learns which proposals are lost, and may retry them.
/// </summary>
public sealed class ForwardBarrierTests
{
    private static readonly Term First = new(1);

    private static ProposalId Id(ulong sequence) => new(7, sequence);

    private static ForwardProposals Forward(params ulong[] sequences) =>
        new(First, [.. sequences.Select(sequence => new Proposal(Id(sequence), "x"u8.ToArray()))]);

    [Fact]
    public void A_follower_requests_a_barrier_only_for_the_current_term()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));

        follower.Do(driver => driver.RequestBarrier(new Term(2), Id(1)));
        Assert.Empty(follower.SentOf<ForwardBarrier>());

        follower.Do(driver => driver.RequestBarrier(new Term(3), Id(2)));
        Assert.Equal(new ForwardBarrier(new Term(3), Id(2)), follower.SingleSent<ForwardBarrier>(to: 2));
    }

    [Fact]
    public void The_barrier_index_covers_all_proposals_that_the_leader_has_accepted()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Driver.Receive(ServerUnderTest.Node(2), Forward(1, 2), leader.Now);
        leader.Receive(2, new ForwardBarrier(First, Id(2)));

        Assert.Equal("1:- 1:x 1:x", leader.LogText);
        Assert.Equal(new ForwardBarrierSet(First, Id(2), new LogIndex(3)), leader.SingleSent<ForwardBarrierSet>(to: 2));
    }

    [Fact]
    public void Proposals_that_arrive_after_their_barrier_are_dropped_and_all_others_are_accepted()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Receive(2, new ForwardBarrier(First, Id(2)));
        leader.Receive(2, new ForwardBarrier(First, Id(1)));
        leader.Receive(2, Forward(1, 2));
        Assert.Equal("1:-", leader.LogText);

        leader.Receive(2, Forward(2, 3));
        leader.Receive(3, new ForwardProposals(First, [new Proposal(new ProposalId(8, 1), "y"u8.ToArray())]));

        Assert.Equal("1:- 1:x 1:y", leader.LogText);
        Assert.Empty(leader.SentOf<ForwardRefused>());
    }

    [Fact]
    public void Only_the_leader_of_the_requested_term_sets_a_barrier()
    {
        var leader = new ServerUnderTest(1, ServerSetup.InTerm(4)).Elect().Forget();
        leader.Receive(2, new ForwardBarrier(new Term(4), Id(2)));
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Receive(3, new ForwardBarrier(new Term(3), Id(2)));

        Assert.Empty(leader.SentOf<ForwardBarrierSet>());
        Assert.Empty(follower.SentOf<ForwardBarrierSet>());
    }

    [Fact]
    public void A_follower_notifies_its_clients_of_the_barrier()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Receive(2, new ForwardBarrierSet(new Term(3), Id(2), new LogIndex(9)));

        Assert.Equal([(new Term(3), Id(2), new LogIndex(9))], follower.Barriers);
    }
}
