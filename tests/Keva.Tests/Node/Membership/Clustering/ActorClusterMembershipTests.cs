using System.Collections.Immutable;
using Keva.Node.Clustering;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Membership.Clustering;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Tests.Node.Membership.Clustering;

/// <summary>How a node takes part in the Akka cluster. The node under test is node 1, in its run 10.</summary>
public sealed class ActorClusterMembershipTests
{
    private static readonly TimeSpan DownAfter = TimeSpan.FromSeconds(15);

    private readonly FakeActorCluster cluster = new(Run(1));
    private readonly ActorClusterMembership part;

    public ActorClusterMembershipTests() => part = new ActorClusterMembership(cluster, DownAfter);

    [Fact]
    public void A_node_joins_no_Akka_cluster_before_the_log_names_a_founder()
    {
        UpdateView(ActorCluster.None, Peer(2, seed: Run(2)));

        Assert.Empty(cluster.Calls);
    }

    [Fact]
    public void The_founder_joins_itself_once()
    {
        UpdateView(SeededBy(Run(1)), Peer(2));
        UpdateView(SeededBy(Run(1)), Peer(2), Peer(3));

        Assert.Equal(["join itself"], cluster.Calls);
    }

    [Fact]
    public void A_restarted_founder_joins_the_existing_Akka_cluster_instead_of_itself()
    {
        UpdateView(SeededBy(new NodeRun(new NodeId(1), 9)), Peer(2, seed: new NodeRun(new NodeId(1), 9)), Peer(3));

        Assert.Equal(["join n2"], cluster.Calls);
    }

    [Fact]
    public void A_node_joins_only_through_the_founder_and_live_members_of_its_Akka_cluster()
    {
        UpdateView(
            SeededBy(Run(2)),
            Peer(2),
            Peer(3, seed: Run(2)),
            Peer(4),
            Peer(5, seed: Run(5)),
            Peer(6, seed: Run(2)) with { Status = GossipStatus.Failed });
        UpdateView(SeededBy(Run(2)), Peer(2), Peer(3, seed: Run(2)));
        UpdateView(SeededBy(Run(2)), Peer(2));

        Assert.Equal(["join n2, n3", "join n2"], cluster.Calls);
    }

    [Fact]
    public void A_member_announces_its_Akka_cluster_and_stops_instead_of_joining_a_newer_one()
    {
        UpdateView(SeededBy(Run(2)), Peer(2));
        cluster.Calls.Clear();
        part.OnMembers([Up(1), Up(2)]);
        Assert.Null(part.OnTick(TimeSpan.Zero));
        UpdateView(SeededBy(Run(3)), Peer(3));

        Assert.Empty(cluster.Calls);
        Assert.Equal(Run(2), part.View.Seed);
        Assert.Contains("a new cluster without this node's actors", part.OnTick(TimeSpan.Zero), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_stays_a_member_if_it_joins_a_new_Akka_cluster_before_the_log_names_that_cluster()
    {
        UpdateView(SeededBy(Run(2)), Peer(2));
        part.OnMembers([Up(3), Up(2), Up(1)]);
        UpdateView(SeededBy(Run(3)), Peer(2), Peer(3));
        part.OnMembers([Up(2), Up(1)]);

        Assert.Null(part.OnTick(TimeSpan.Zero));
        Assert.Equal(Run(3), part.View.Seed);
    }

    [Fact]
    public void A_member_of_the_old_Akka_cluster_stops_even_if_that_cluster_contains_the_new_founder()
    {
        UpdateView(SeededBy(Run(2)), Peer(2));
        part.OnMembers([Up(2), Up(1), Up(3)]);
        UpdateView(SeededBy(Run(3)), Peer(2), Peer(3));

        Assert.NotNull(part.OnTick(TimeSpan.Zero));
        Assert.Equal(Run(2), part.View.Seed);
    }

    [Fact]
    public void A_new_founder_waits_before_it_replaces_an_old_Akka_cluster()
    {
        UpdateView(SeededBy(Run(9)));
        UpdateView(SeededBy(Run(1)));
        Assert.Null(part.OnTick(TimeSpan.FromSeconds(1)));
        Assert.Null(part.OnTick(TimeSpan.FromSeconds(3)));
        Assert.Empty(cluster.Calls);

        Assert.Null(part.OnTick(TimeSpan.FromSeconds(4)));
        Assert.Equal(["join itself"], cluster.Calls);
    }

    [Fact]
    public void A_waiting_founder_already_announces_its_Akka_cluster()
    {
        UpdateView(SeededBy(Run(9)));
        UpdateView(SeededBy(Run(1)));

        Assert.Empty(cluster.Calls);
        Assert.Equal(Run(1), part.View.Seed);
    }

    [Fact]
    public void A_founder_that_is_replaced_while_it_waits_joins_the_new_founder_and_founds_nothing()
    {
        UpdateView(SeededBy(Run(9)));
        UpdateView(SeededBy(Run(1)));
        Assert.Null(part.OnTick(TimeSpan.FromSeconds(1)));
        UpdateView(SeededBy(Run(2)), Peer(2));

        Assert.Null(part.OnTick(TimeSpan.FromSeconds(10)));
        Assert.Equal(["join n2"], cluster.Calls);
        Assert.Equal(NodeRun.None, part.View.Seed);
    }

    [Fact]
    public void A_founder_stops_if_it_is_replaced_just_after_founding_its_Akka_cluster()
    {
        UpdateView(SeededBy(Run(1)));
        UpdateView(SeededBy(Run(2)), Peer(2));
        part.OnMembers([Up(1)]);

        Assert.Equal(Run(1), part.View.Seed);
        Assert.Contains("a new cluster without this node's actors", part.OnTick(TimeSpan.Zero), StringComparison.Ordinal);
    }

    [Fact]
    public void A_reappointed_founder_restarts_its_founding_delay()
    {
        UpdateView(SeededBy(Run(9)));
        UpdateView(SeededBy(Run(1)));
        Assert.Null(part.OnTick(TimeSpan.FromSeconds(1)));
        UpdateView(SeededBy(Run(2)));
        UpdateView(SeededBy(Run(1)));
        Assert.Null(part.OnTick(TimeSpan.FromSeconds(10)));
        Assert.Empty(cluster.Calls);

        Assert.Null(part.OnTick(TimeSpan.FromSeconds(13)));
        Assert.Equal(["join itself"], cluster.Calls);
    }

    [Fact]
    public void An_incarnation_downed_in_the_log_is_removed_and_a_later_incarnation_stays()
    {
        UpdateView(SeededBy(Run(1)));
        part.OnMembers([Up(1), Up(2), new ActorClusterMember(new NodeRun(new NodeId(3), 11), ActorSystemStatus.Up)]);
        cluster.Calls.Clear();
        UpdateView(SeededBy(Run(1)) with { Downed = [Run(2), Run(3)] });

        Assert.Equal(["down 2"], cluster.Calls);
    }

    [Fact]
    public void An_application_without_a_majority_stops_after_two_thirds_of_the_downing_timeout()
    {
        UpdateView(SeededBy(Run(1)));
        part.OnMembers([Up(1), Up(2)]);
        Assert.Null(part.OnTick(TimeSpan.FromSeconds(1)));
        UpdateView(SeededBy(Run(1)), hasLeader: false);

        Assert.Null(part.OnTick(TimeSpan.FromSeconds(10.9)));
        Assert.Contains("no contact to a majority for 10 s", part.OnTick(TimeSpan.FromSeconds(11)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_process_pause_counts_as_time_without_contact_to_a_majority()
    {
        UpdateView(SeededBy(Run(1)));
        part.OnMembers([Up(1), Up(2)]);
        Assert.Null(part.OnTick(TimeSpan.FromSeconds(1)));

        Assert.Null(part.OnTick(TimeSpan.FromSeconds(6)));
        Assert.NotNull(part.OnTick(TimeSpan.FromSeconds(36)));
    }

    [Fact]
    public void A_node_outside_any_Akka_cluster_keeps_running_without_a_leader()
    {
        UpdateView(ActorCluster.None, hasLeader: false);

        Assert.Null(part.OnTick(TimeSpan.Zero));
        Assert.Null(part.OnTick(TimeSpan.FromHours(1)));
    }

    [Fact]
    public void A_node_stops_as_soon_as_it_learns_that_it_was_downed()
    {
        UpdateView(SeededBy(Run(2)), Peer(2));
        part.OnMembers([Up(1), Up(2)]);
        UpdateView(SeededBy(Run(2)) with { Downed = [Run(1)] });
        Assert.NotNull(part.OnTick(TimeSpan.Zero));
    }

    [Fact]
    public void A_downed_node_stops_even_if_the_log_lists_it_only_between_two_ticks()
    {
        UpdateView(SeededBy(Run(2)), Peer(2));
        part.OnMembers([Up(1), Up(2)]);
        UpdateView(SeededBy(Run(2)) with { Downed = [Run(1)] });
        UpdateView(SeededBy(Run(2)));

        Assert.NotNull(part.OnTick(TimeSpan.Zero));
    }

    [Fact]
    public void A_node_stops_if_Akka_reports_it_as_down()
    {
        UpdateView(SeededBy(Run(2)), Peer(2));
        part.OnMembers([Up(1), Up(2)]);
        Assert.Null(part.OnTick(TimeSpan.Zero));

        part.OnMembers([new ActorClusterMember(Run(1), ActorSystemStatus.Down), Up(2)]);
        Assert.NotNull(part.OnTick(TimeSpan.Zero));
    }

    [Fact]
    public void A_new_member_resends_its_join_request_only_to_members_of_its_own_Akka_cluster()
    {
        GossipPeer[] peers = [Peer(2, seed: Run(2)), Peer(3, seed: Run(3)), Peer(4), Peer(5, seed: Run(2))];
        UpdateView(SeededBy(Run(2)), peers);
        Assert.Empty(cluster.RepeatedCalls);

        part.OnMembers([Up(2), Up(3), Up(4), new ActorClusterMember(Run(1), ActorSystemStatus.Joining)]);
        Assert.Equal(["n2"], cluster.RepeatedCalls);

        UpdateView(SeededBy(Run(3)), peers);
        Assert.Empty(cluster.RepeatedCalls);
    }

    private static NodeRun Run(int node) => new(new NodeId((ulong)node), 10);

    private static ActorCluster SeededBy(NodeRun seed) => new(seed, ImmutableArray<NodeRun>.Empty);

    private static ActorClusterMember Up(int node) => new(Run(node), ActorSystemStatus.Up);

    private static GossipPeer Peer(int node, NodeRun seed = default) =>
        new(new NodeId((ulong)node), $"n{node}", "keva", new ClusterId(1), "a:1", "a:2", "1", IsJoining: false, GossipStatus.Alive)
        {
            ActorSeed = seed,
        };

    private void UpdateView(ActorCluster decided, params GossipPeer[] peers) =>
        part.OnSurroundings(new SurroundingsChanged(decided, peers, HasLeader: true));

    private void UpdateView(ActorCluster decided, bool hasLeader) => part.OnSurroundings(new SurroundingsChanged(decided, [], hasLeader));
}
