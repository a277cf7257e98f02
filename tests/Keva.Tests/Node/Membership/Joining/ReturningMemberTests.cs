using Keva.Node.Membership.Joining;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Tests.Node.Membership.Joining;

public sealed class ReturningMemberTests
{
    private static readonly NodeId Self = new(3);
    private static readonly ClusterConfiguration With = Of(1, 2, 3);
    private static readonly ClusterConfiguration Without = Of(1, 2);

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public void A_node_removed_while_down_asks_to_rejoin_in_any_order_of_events(bool wasAdmitted, bool isToldFirst)
    {
        var own = new LocalMembership(Self, isJoinRequested: true);
        own.Begin(wasAdmitted, hasRunBefore: true);
        own.OnConfiguration(With, committed: false);
        Assert.True(!isToldFirst || own.TryRejoin());

        own.OnConfiguration(With, committed: true);
        own.OnConfiguration(Without, committed: true);

        Assert.True(own.TryRejoin());
        Assert.False(own.HasEnded || own.IsAdmitted);
    }

    [Fact]
    public void A_new_node_removed_during_its_first_run_does_not_rejoin()
    {
        var own = new LocalMembership(Self, isJoinRequested: true);
        own.Begin(isAdmitted: false, hasRunBefore: false);

        own.OnConfiguration(With, committed: true);
        own.OnConfiguration(Without, committed: true);

        Assert.False(own.TryRejoin());
        Assert.True(own.HasEnded);
    }

    private static ClusterConfiguration Of(params ulong[] ids) =>
        ClusterConfiguration.OfVoters([.. ids.Select(id => new RaftMember(new NodeId(id), $"n{id}", $"n{id}:3700", $"n{id}:3800"))]);
}
