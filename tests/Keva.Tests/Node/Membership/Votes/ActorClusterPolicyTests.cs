using Keva.Node.Clustering;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Membership.Votes;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Tests.Node.Membership.Votes;

/// <summary>
/// What a leader writes to the log about the Akka cluster. Node 1 leads, in its run 10. Nodes 1 to 3 are members.
/// </summary>
public sealed class ActorClusterPolicyTests
{
    private static readonly TimeSpan DownAfter = TimeSpan.FromSeconds(15);

    private readonly HashSet<NodeId> connected = [Run(2).Node, Run(3).Node];
    private readonly List<GossipPeer> peers = [];
    private readonly ActorClusterPolicy policy = new(DownAfter);
    private ActorClusterView view = new(Run(1), NodeRun.None, HasApplication: true, []);
    private ActorCluster recorded = ActorCluster.None;

    [Fact]
    public void The_first_leader_founds_the_Akka_cluster() => Assert.Equal(new ActorCluster(Run(1), []), Next(0));

    [Fact]
    public void An_Akka_cluster_with_a_live_member_is_kept_without_its_founder()
    {
        recorded = new ActorCluster(Run(9), []);
        peers.Add(Peer(2, seed: Run(9)));

        Assert.Null(Next(0));
        Assert.Null(Next(100));
    }

    [Fact]
    public void An_empty_Akka_cluster_is_replaced_after_the_gossip_delay()
    {
        recorded = new ActorCluster(Run(9), []);
        peers.Add(Peer(2, seed: Run(8)));

        Assert.Null(Next(0));
        Assert.Null(Next(2));
        Assert.Equal(new ActorCluster(Run(1), []), Next(3));
    }

    [Fact]
    public void An_unreachable_member_delays_a_new_Akka_cluster_only_if_an_application_is_hosted()
    {
        recorded = new ActorCluster(Run(9), []);
        connected.Remove(Run(3).Node);

        Assert.Null(Next(0));
        Assert.Null(Next(14));
        Assert.NotNull(Next(15));

        policy.Reset();
        view = view with { HasApplication = false };
        Assert.Null(Next(20));
        Assert.NotNull(Next(23));
    }

    [Fact]
    public void A_leader_records_its_own_Akka_cluster_if_the_log_names_a_different_cluster()
    {
        recorded = new ActorCluster(Run(9), []);
        view = view with { Seed = Run(8) };
        Next(0);

        Assert.Equal(Run(8), Next(3)!.Seed);
    }

    [Fact]
    public void An_application_downed_after_a_timeout_stays_listed_until_it_leaves_the_Akka_cluster()
    {
        Form();
        connected.Remove(Run(2).Node);
        Assert.Null(Next(0));
        Assert.Null(Next(14));
        recorded = Next(15)!;
        Assert.Equal([Run(2)], recorded.Downed.ToArray());
        Assert.Null(Next(16));

        view = view with { Members = [Up(1), Up(3)] };
        Assert.Empty(Next(17)!.Downed);
    }

    [Fact]
    public void A_node_that_reconnects_in_time_is_not_downed()
    {
        Form();
        connected.Remove(Run(2).Node);
        Next(0);
        connected.Add(Run(2).Node);
        Next(10);
        connected.Remove(Run(2).Node);

        Assert.Null(Next(20));
        Assert.Null(Next(34));
    }

    [Fact]
    public void A_node_without_an_application_is_downed_only_if_it_was_removed_or_is_leaving()
    {
        Form();
        view = view with
        {
            HasApplication = false,
            Members = [Up(1), Up(2), new ActorClusterMember(Run(3), ActorSystemStatus.Leaving), Up(4)],
        };
        connected.Clear();
        Next(0);

        Assert.Equal([Run(3), Run(4)], Next(100)!.Downed.ToArray());
    }

    [Fact]
    public void A_new_leader_restarts_the_downing_timeout()
    {
        Form();
        connected.Remove(Run(2).Node);
        Next(0);
        policy.Reset();

        Assert.Null(Next(20));
        Assert.NotNull(Next(35));
    }

    private static NodeRun Run(int node) => new(new NodeId((ulong)node), 10);

    private static ActorClusterMember Up(int node) => new(Run(node), ActorSystemStatus.Up);

    private static GossipPeer Peer(int node, NodeRun seed) =>
        new(new NodeId((ulong)node), $"n{node}", "keva", new ClusterId(1), "a:1", "a:2", "1", IsJoining: false, GossipStatus.Alive)
        {
            ActorSeed = seed,
        };

    private void Form()
    {
        recorded = new ActorCluster(Run(1), []);
        view = view with { Seed = Run(1), Members = [Up(1), Up(2), Up(3)] };
    }

    private ActorCluster? Next(double seconds)
    {
        var members = Enumerable.Range(1, 3).Select(node => new RaftMember(Run(node).Node, $"n{node}", "a:1", "a:2")).ToArray();
        var configuration = ClusterConfiguration.Create(members, members.Select(member => member.Id), actors: recorded);
        return policy.Next(
            new AutopilotState(
                configuration,
                LogIndex.Zero,
                peers,
                new Dictionary<NodeId, FollowerStatus>(),
                connected.Contains,
                OrdinaryMembers.Facts,
                TimeSpan.FromSeconds(seconds)),
            view);
    }
}
