using System.Text;
using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using Keva.Tests.Node.Health;
using Keva.Tests.Node.Http;
using Keva.Tests.Store;

namespace Keva.Tests.Node.Routing;

/// <summary>After a start, a node is ready only when its replicas have caught up.</summary>
public sealed class SpaceReadinessTests
{
    private static readonly TimeSpan LongerThanTheWait = TimeSpan.FromSeconds(31);

    private static readonly ClusterView Ready =
        new("keva", null, new NodeId(1), "host1", new NodeId(2), new Term(1), 0, 0, IsReady: true, null, IsStopping: false, []);

    private static readonly ClusterView Lagging = Ready with { IsReady = false, NotReadyReason = "catching up" };
    private static readonly ClusterView Leaderless = Lagging with { Leader = NodeId.None };

    private readonly StoreReplica cluster = new();
    private readonly SpaceDirectory directory = new();
    private readonly ManualTime time = new();
    private readonly SpaceReadiness readiness;

    public SpaceReadinessTests() =>
        readiness = new SpaceReadiness(directory, new(Views.Leaderless, GroupStatusSource.Instance), time);

    private bool IsReady => readiness.AddTo(Ready).IsReady;

    [Fact]
    public void A_lagging_replica_keeps_its_node_unready_however_long_it_needs_to_catch_up()
    {
        Publish(Create("a/", 1, 2, 3), Ready);
        var behind = Create("b/", 1, 2, 3);
        Publish(behind, Lagging);

        Assert.False(IsReady);
        time.Advance(TimeSpan.FromHours(1));
        var view = readiness.AddTo(Ready);
        Assert.Equal((false, "the node is catching up with one of its spaces or parts"), (view.IsReady, view.NotReadyReason));

        Publish(behind, Ready);
        Assert.True(IsReady);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leaderless_or_unavailable_replica_delays_readiness_for_a_limited_time(bool isServing)
    {
        var space = Create("a/", 1, 2, 3);
        if (isServing)
        {
            Publish(space, Leaderless);
        }

        Assert.False(IsReady);
        time.Advance(LongerThanTheWait);
        Assert.True(IsReady);
    }

    [Fact]
    public void The_wait_for_a_leader_begins_when_the_rest_of_the_node_is_ready()
    {
        Publish(Create("a/", 1, 2, 3), Leaderless);

        Assert.Same(Lagging, readiness.AddTo(Lagging));
        time.Advance(LongerThanTheWait);

        Assert.False(IsReady);
    }

    [Fact]
    public void A_node_waits_neither_for_spaces_on_other_nodes_nor_for_replicas_that_are_moving()
    {
        Create("elsewhere/", 2, 3, 4);
        Apply(SpaceChanges.Move(Create("arriving/", 2, 3, 4), Members(1, 2, 3)));
        Apply(SpaceChanges.Move(Create("leaving/", 1, 2, 3), Members(2, 3, 4)));

        Assert.True(IsReady);
    }

    [Fact]
    public void A_node_that_was_ready_stays_ready_if_a_replica_lags_behind_later()
    {
        var space = Create("a/", 1, 2, 3);
        Publish(space, Ready);
        Assert.True(IsReady);

        Publish(space, Lagging);

        Assert.True(IsReady);
    }

    [Fact]
    public void A_new_node_is_ready_only_after_the_spaces_have_replaced_a_removed_member()
    {
        var view = new ClusterHealthModel(4).Removing(4).View;
        var space = Create("a/", 2, 3, 4);
        Assert.False(readiness.AddTo(view).IsReady);

        Apply(SpaceChanges.Move(space, Members(1, 2, 3)));
        Apply(SpaceChanges.Settle(directory.Table.All[0]));
        Publish(space, Ready);

        Assert.True(readiness.AddTo(view).IsReady);
    }

    [Theory]
    [InlineData(false, MemberStanding.Serves, false)]
    [InlineData(true, MemberStanding.Silent, false)]
    [InlineData(true, MemberStanding.Serves, true)]
    internal void A_node_is_ready_only_when_every_leader_reports_the_node_as_serving(bool isReported, MemberStanding standing, bool isCut)
    {
        var early = WithHealth(isReported, standing, isCut);
        var serving = WithHealth(isReported: true, MemberStanding.Serves, isCut: false);
        var space = Create("a/", 1, 2, 3);

        Publish(space, early);
        Assert.False(readiness.AddTo(serving).IsReady);
        Publish(space, serving);
        Assert.False(readiness.AddTo(early).IsReady);
        Assert.True(readiness.AddTo(serving).IsReady);
    }

    [Fact]
    public void A_broken_link_keeps_a_node_unready_only_for_a_while()
    {
        var view = WithHealth(isReported: true, MemberStanding.Serves, isCut: true);

        Assert.False(readiness.AddTo(view).IsReady);
        time.Advance(TimeSpan.FromSeconds(6));
        Assert.True(readiness.AddTo(view).IsReady);
    }

    [Fact]
    public void A_node_is_not_ready_while_it_is_cut_off_from_a_space_that_others_can_serve()
    {
        var whole = WithHealth(isReported: true, MemberStanding.Serves, isCut: false);
        var cut = WithHealth(isReported: true, MemberStanding.Serves, isCut: true);
        var space = Create("a/", 1, 2, 3);
        Publish(space, whole);
        Assert.True(readiness.AddTo(whole).IsReady);
        Assert.True(readiness.AddTo(cut).IsReady);

        Publish(space, Leaderless);

        Assert.True(readiness.AddTo(cut) is { IsReady: false, IsCutOff: true });
        Assert.True(readiness.AddTo(whole).IsReady);
        MemberView[] noMajority = [cut.Members[0], cut.Members[1] with { Standing = MemberStanding.Silent }, cut.Members[2]];
        Assert.True(readiness.AddTo(cut with { Members = noMajority }).IsReady);
    }

    private static ClusterView WithHealth(bool isReported, MemberStanding standing, bool isCut)
    {
        var healthy = new ClusterHealthModel(3).View;
        return Ready with
        {
            Members = [healthy.Members[0] with { Standing = standing }, .. healthy.Members.Skip(1)],
            Health = new ClusterHealth(healthy.Health.Members, isCut ? [BrokenLink.Between(Ready.Self, new NodeId(3))] : [], true)
            {
                EvaluatedBy = isReported ? Ready.Leader : NodeId.None,
            },
        };
    }

    private static ClusterConfiguration Members(params ulong[] ids) => ClusterConfiguration.OfVoters(
        ids.Select(id => new RaftMember(new NodeId(id), $"host{id}", $"h{id}:1", $"h{id}:2")), CommandVersions.First);

    private Space Create(string prefix, params ulong[] members)
    {
        var bytes = Encoding.UTF8.GetBytes(prefix);
        Apply(Transaction.Of(TransactionStep.CreateSpace(bytes, ClusterConfigurationCodec.Encode(Members(members)))));
        return directory.Table.Find(bytes)!;
    }

    private void Apply(Transaction transaction)
    {
        Assert.True(cluster.Apply(transaction.Encode(new ProposalOrigin(1, 1))).Transaction!.Succeeded);
        directory.Table = cluster.Machine.Spaces;
    }

    private void Publish(Space space, ClusterView view)
    {
        var replica = new SpaceReplica(new StoreStatistics(), ActorRefs.Nobody, Checkpoints: null!);
        directory.Set(space.Group, new SpaceRoute(ActorRefs.Nobody, new ClusterViewHolder(view, GroupStatusSource.Instance), replica));
    }
}
