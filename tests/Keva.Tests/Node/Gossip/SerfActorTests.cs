using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Serf;

namespace Keva.Tests.Node.Gossip;

public sealed class SerfActorTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(5);
    private static readonly ClusterId Ours = new(0xc1);
    private readonly GossipWorld world = new(seed: 1);

    [Fact]
    public void Nodes_that_list_each_other_as_seeds_exchange_their_tags()
    {
        var nodes = StartThree();

        AssertAllAlive(nodes);
        Assert.Equal(
            new GossipPeer(
                GossipWorld.IdOf("n2"), "n2", "keva", ClusterId.None, "n2:3700", "n2:3800", "1.2.3", IsJoining: false, MemberStatus.Alive),
            nodes[0].Peers[1]);
    }

    [Fact]
    public void A_change_of_tags_is_reported_once_and_includes_the_cluster_id()
    {
        var nodes = StartThree();
        AssertAllAlive(nodes);
        var received = nodes[2].Received.Count;

        nodes[0].Tell(new OwnTagsChanged(Ours, IsJoining: true));

        Assert.True(world.Time.RunUntil(() => nodes[2].Peers[0] is { IsJoining: true } peer && peer.Cluster == Ours, Soon));
        world.Time.AdvanceBy(TimeSpan.FromMinutes(2));
        Assert.Equal(received + 1, nodes[2].Received.Count);
    }

    [Fact]
    public void Unreachable_seeds_are_retried_with_backoff_and_jitter()
    {
        var node = world.Start("n1");
        node.Tell(new JoinGossip(["n2:3700", "n1:3700"]));
        world.Time.AdvanceBy(TimeSpan.FromMinutes(5));

        var times = node.Network.LookUps.Select(lookUp => lookUp.At).ToList();
        var pauses = times.Zip(times.Skip(1), (earlier, later) => later - earlier).ToList();
        Assert.All(node.Network.LookUps, lookUp => Assert.Equal("n2:3700", lookUp.Address));
        Assert.InRange(pauses[0], TimeSpan.FromSeconds(0.2), TimeSpan.FromSeconds(0.6));
        Assert.All(pauses.Skip(7), pause => Assert.InRange(pause, TimeSpan.FromSeconds(14), TimeSpan.FromSeconds(31)));
        Assert.Equal(pauses.Count, pauses.Distinct().Count());

        var late = world.Start("n2");
        Assert.True(world.Time.RunUntil(
            () => node.StatusOf("n2") == MemberStatus.Alive && late.StatusOf("n1") == MemberStatus.Alive, TimeSpan.FromSeconds(32)));
    }

    [Fact]
    public void A_node_finds_a_late_seed_quickly_even_if_it_already_has_a_peer()
    {
        var early = world.Start("early");
        early.Tell(new JoinGossip(["seed:3700"]));
        var another = world.Start("another");
        another.Tell(new JoinGossip(["early:3700"]));
        world.Time.AdvanceBy(TimeSpan.FromSeconds(1));
        Assert.Equal(MemberStatus.Alive, early.StatusOf("another"));

        var seed = world.Start("seed");

        Assert.True(world.Time.RunUntil(
            () => seed.StatusOf("another") == MemberStatus.Alive && another.StatusOf("seed") == MemberStatus.Alive, Soon));
    }

    [Fact]
    public void A_seed_name_may_resolve_to_all_nodes_including_the_local_node()
    {
        var first = world.Start("n1");
        first.Tell(new JoinGossip([GossipWorld.Everybody]));
        world.Time.AdvanceBy(Soon);
        var second = world.Start("n2");
        second.Tell(new JoinGossip([GossipWorld.Everybody]));
        var third = world.Start("n3");
        third.Tell(new JoinGossip([GossipWorld.Everybody]));

        AssertAllAlive([first, second, third]);
    }

    [Fact]
    public void A_seed_name_that_resolves_to_known_nodes_causes_no_extra_state_exchanges()
    {
        var nodes = new[] { "n1", "n2", "n3" }.Select(name => world.Start(name)).ToArray();
        Array.ForEach(nodes, node => node.Tell(new JoinGossip([GossipWorld.Everybody])));
        AssertAllAlive(nodes);
        world.Time.AdvanceBy(TimeSpan.FromMinutes(1));
        var before = nodes.Sum(node => node.Network.Streams);

        var time = TimeSpan.FromMinutes(10);
        world.Time.AdvanceBy(time);

        var exchanges = (int)(time / GossipWorld.Settings.PushPullInterval) * nodes.Length;
        Assert.InRange(nodes.Sum(node => node.Network.Streams) - before, 1, exchanges + nodes.Length);
    }

    [Fact]
    public void Two_halves_of_a_cluster_merge_once_their_seed_name_resolves_to_all_nodes()
    {
        var nodes = new[] { "a", "b", "c", "d" }.Select(name => world.Start(name)).ToArray();
        var firstHalf = nodes[..2].Select(node => node.Network.Advertised).ToList();
        world.IsListedFor = (asking, found) => firstHalf.Contains(asking) == firstHalf.Contains(found);
        Array.ForEach(nodes, node => node.Tell(new JoinGossip([GossipWorld.Everybody])));
        world.Time.AdvanceBy(TimeSpan.FromMinutes(2));
        Assert.Equal(["a", "b"], nodes[0].Peers.Select(peer => peer.Name));
        Assert.Equal(["c", "d"], nodes[3].Peers.Select(peer => peer.Name));

        world.IsListedFor = (_, _) => true;

        Assert.True(world.Time.RunUntil(() => nodes.All(node => node.Peers.Count == nodes.Length), TimeSpan.FromSeconds(32)));
    }

    [Fact]
    public void Two_halves_of_a_cluster_merge_after_starting_separately()
    {
        var names = new[] { "a", "b", "c", "d" };
        var nodes = names.Select(name => world.Start(name)).ToArray();
        var others = world.Names.Where(entry => entry.Key[0] >= 'c').ToList();
        others.ForEach(entry => world.Names.Remove(entry.Key));
        nodes[0].Tell(new JoinGossip(["b:3700", "c:3700", "d:3700"]));
        nodes[2].Tell(new JoinGossip(["a:3700"]));
        nodes[3].Tell(new JoinGossip([]));
        world.Time.AdvanceBy(Soon);
        others.ForEach(entry => world.Names[entry.Key] = entry.Value);

        Assert.True(world.Time.RunUntil(
            () => nodes.All(node => names.All(name => node.StatusOf(name) == MemberStatus.Alive)), TimeSpan.FromMinutes(2)));
    }

    [Fact]
    public void Peers_mark_a_dead_node_as_failed_within_six_seconds_of_losing_the_connection()
    {
        var nodes = StartThree();
        AssertAllAlive(nodes);
        nodes[1].Kill();
        nodes[0].Tell(new PeerConnectionLost("n2"));
        nodes[2].Tell(new PeerConnectionLost("n2"));

        Assert.True(world.Time.RunUntil(
            () => nodes[0].StatusOf("n2") == MemberStatus.Failed && nodes[2].StatusOf("n2") == MemberStatus.Failed,
            TimeSpan.FromSeconds(6)));
    }

    [Fact]
    public void A_leave_is_confirmed_and_peers_mark_the_node_as_left()
    {
        var nodes = StartThree();
        AssertAllAlive(nodes);

        nodes[1].Tell(LeaveGossip.Instance);

        Assert.True(world.Time.RunUntil(() => nodes[1].Received.Contains(GossipLeft.Instance), Soon));
        Assert.Equal(MemberStatus.Left, nodes[0].StatusOf("n2"));
        Assert.Equal(MemberStatus.Left, nodes[2].StatusOf("n2"));
        nodes[1].Tell(LeaveGossip.Instance);
        world.Time.RunUntilIdle();
        Assert.Equal(2, nodes[1].Received.Count(message => message is GossipLeft));
    }

    [Fact]
    public void A_node_that_left_comes_back_at_once_at_another_address()
    {
        var nodes = StartThree();
        AssertAllAlive(nodes);
        nodes[1].Tell(LeaveGossip.Instance);
        Assert.True(
            world.Time.RunUntil(
                () => nodes[0].StatusOf("n2") == MemberStatus.Left && nodes[1].Received.Contains(GossipLeft.Instance), Soon));
        nodes[1].Kill();

        world.Start("n2", address: "elsewhere").Tell(new JoinGossip(["n1:3700"]));

        Assert.True(world.Time.RunUntil(() => nodes[2].StatusOf("n2") == MemberStatus.Alive, Soon));
        Assert.Equal("elsewhere:3700", nodes[2].Peers[1].PeerAddress);
    }

    [Fact]
    public void The_second_node_with_a_duplicate_name_loses_the_name_conflict()
    {
        var nodes = StartThree();
        AssertAllAlive(nodes);

        var second = world.Start("n2", address: "elsewhere");
        second.Tell(new JoinGossip(["n1:3700"]));

        Assert.True(world.Time.RunUntil(() => second.Received.OfType<OwnNameLost>().Any(), TimeSpan.FromSeconds(30)));
        Assert.Contains(
            "another gossip node is also called 'n2'", second.Received.OfType<OwnNameLost>().Single().Reason, StringComparison.Ordinal);
        Assert.Empty(nodes[1].Received.OfType<OwnNameLost>());
    }

    [Fact]
    public void Nodes_of_another_cluster_are_not_peers()
    {
        var nodes = StartThree();
        var sameNameOtherId = world.Start("other", cluster: new ClusterId(0xc2));
        var otherName = world.Start("third", clusterName: "test");
        AssertAllAlive(nodes);
        nodes[0].Tell(new OwnTagsChanged(Ours, IsJoining: false));
        nodes[1].Tell(new OwnTagsChanged(Ours, IsJoining: false));
        nodes[2].Tell(new OwnTagsChanged(Ours, IsJoining: false));

        sameNameOtherId.Tell(new JoinGossip(["n1:3700"]));
        otherName.Tell(new JoinGossip(["n1:3700"]));
        world.Time.AdvanceBy(TimeSpan.FromMinutes(1));

        Assert.All(nodes, node => Assert.Equal(["n1", "n2", "n3"], node.Peers.Select(peer => peer.Name)));
        Assert.Single(sameNameOtherId.Peers);
        Assert.Single(otherName.Peers);
    }

    private GossipMember[] StartThree()
    {
        var seeds = new[] { "n1:3700", "n2:3700", "n3:3700" };
        var nodes = new[] { "n1", "n2", "n3" }.Select(name => world.Start(name)).ToArray();
        foreach (var node in nodes)
        {
            node.Tell(new JoinGossip(seeds));
        }

        return nodes;
    }

    private void AssertAllAlive(GossipMember[] nodes) =>
        Assert.True(world.Time.RunUntil(
            () => nodes.All(node => nodes.All(other => node.StatusOf(other.Name) == MemberStatus.Alive)), Soon));
}
