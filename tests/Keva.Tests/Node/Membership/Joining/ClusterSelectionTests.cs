using Keva.Node.Base.Network;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership.Joining;
using Keva.Raft;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Tests.Node.Membership.Joining;

/// <summary>Five nodes are started to join each other, and three are to form the cluster.</summary>
public sealed class ClusterSelectionTests
{
    private static readonly NodeSettings Defaults = SettingsLoader.Load(new StartOptions()).Settings!;

    [Fact]
    public void Nodes_that_first_discover_different_peers_still_form_one_cluster()
    {
        var nodes = new[] { "a", "b", "c", "d", "e" }.Select(name => new Joiner(name)).ToArray();
        var (a, b, c, d, e) = (nodes[0], nodes[1], nodes[2], nodes[3], nodes[4]);

        // At first, c and e see only the last three nodes, while a and b see only the first three.
        c.Sees(c, d, e);
        e.Sees(c, d, e);
        a.Sees(a, b, c);
        b.Sees(a, b, c);
        Joiner.AllMeet(nodes);
        Assert.All(nodes, node => Assert.Null(node.Entry.Decision));

        foreach (var node in nodes)
        {
            node.Sees(nodes);
        }

        Joiner.AllMeet(nodes);
        var formed = Assert.Single(new[] { a, b, c }.Select(node => node.Entry.Decision!.Cluster).Distinct());
        Assert.Null(d.Entry.Decision);

        a.Cluster = formed;
        d.Sees(nodes);
        e.Sees(nodes);
        Assert.Equal(new ClusterDecision(formed), d.Entry.Decision);
        Assert.Equal(new ClusterDecision(formed), e.Entry.Decision);
    }

    [Fact]
    public void A_node_that_switches_founder_sets_does_not_count_for_its_former_set()
    {
        var nodes = new[] { "a", "b", "c", "d", "e" }.Select(name => new Joiner(name)).ToArray();
        var (a, b, c, d, e) = (nodes[0], nodes[1], nodes[2], nodes[3], nodes[4]);
        foreach (var node in new[] { c, d, e })
        {
            node.Sees(c, d, e);
        }

        d.Entry.OnGreeting(c.Hello);
        foreach (var node in new[] { a, b, c })
        {
            node.Sees(nodes);
        }

        a.Entry.OnGreeting(b.Hello);
        a.Entry.OnGreeting(c.Hello);
        d.Entry.OnGreeting(e.Hello);

        Assert.NotNull(a.Entry.Decision);
        Assert.Null(d.Entry.Decision);
    }

    [Fact]
    public void A_founder_waiting_for_a_lost_peer_joins_a_cluster_formed_meanwhile()
    {
        var (a, b, c, d) = (new Joiner("a"), new Joiner("b"), new Joiner("c"), new Joiner("d"));
        a.Sees(a, b, c);
        Assert.True(a.Entry.IsForming);

        d.Cluster = new ClusterId(7);
        a.Sees(a, d);

        Assert.Equal(new ClusterDecision(new ClusterId(7)), a.Entry.Decision);
    }

    [Theory]
    [InlineData("a b c d")]
    [InlineData("b c d f")]
    [InlineData("a c d e f")]
    public void Nodes_form_no_cluster_until_all_named_founders_are_there(string early)
    {
        var nodes = "a b c d e f".Split(' ').Select(name => new Joiner(name, "f", "b", "e", "b")).ToArray();
        var first = early.Split(' ').Select(name => nodes[name[0] - 'a']).ToArray();

        Array.ForEach(first, node => node.Sees(first));
        Joiner.AllMeet(first);
        Assert.All(first, node => Assert.Null(node.Entry.Decision));
        Assert.All(first, node => Assert.Contains("(membership.founders); missing: ", node.Entry.Obstacle, StringComparison.Ordinal));

        Array.ForEach(nodes, node => node.Sees(nodes));
        Joiner.AllMeet(nodes);
        Joiner.AllMeet(nodes);
        var decisions = nodes.Select(node => node.Entry.Decision).OfType<ClusterDecision>().ToArray();
        Assert.Single(decisions.Select(decision => decision.Cluster).Distinct());
        Assert.Equal(["b", "e", "f"], decisions[0].FirstConfiguration!.Members.Select(member => member.Name).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_refused_claim_at_any_founder_keeps_all_founders_from_forming_a_cluster(int claimed)
    {
        var nodes = new[] { "a", "b", "c" }.Select(name => new Joiner(name)).ToArray();
        var member = new Joiner("x").Hello with { Cluster = new ClusterId(7) };

        nodes[claimed].Guard.OnClaim(new ClaimReceived(member, "10.0.0.9", IsAdmitted: false));
        nodes[claimed].Entry.OnGuardChanged();
        Array.ForEach(nodes, node => node.Sees(nodes));
        Joiner.AllMeet(nodes);

        Assert.All(nodes, node => Assert.Null(node.Entry.Decision));
        Assert.Contains("10.0.0.9", nodes[claimed].Entry.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void Nodes_that_a_seed_refuses_say_so_and_found_no_cluster_of_their_own()
    {
        var nodes = new[] { "b", "c", "d" }.Select(name => new Joiner(name)).ToArray();
        foreach (var node in nodes)
        {
            node.Entry.Refusal = "'a' does not admit this node";
            node.Sees(nodes);
        }

        Joiner.AllMeet(nodes);

        Assert.All(nodes, node => Assert.Null(node.Entry.Decision));
        Assert.All(nodes, node => Assert.Equal(node.Entry.Refusal, node.Entry.Obstacle));
    }

    private sealed class Joiner
    {
        private readonly string name;
        private readonly NodeId id;

        public Joiner(string name, params string[] founders)
        {
            this.name = name;
            id = new NodeId((ulong)name[0]);
            var options = MembershipOptionsFactory.Create(Defaults with
            {
                Identity = name,
                ClusterName = "keva",
                InitialMembers = [],
                JoinAddresses = [new HostAndPort("a", 3700)],
                Membership = Defaults.Membership with { BootstrapExpect = 3, Founders = [.. founders] },
            });
            Guard = new FoundingGuard(options);
            Guard.OnListeningEnded();
            Guard.OnBackups(finding: null);
            Entry = new ClusterSelection(options, Guard);
            Entry.Begin(new PeerHello("keva", ClusterId.None, id, name, $"{name}:3700", $"{name}:3800", "1.0", FirstConfiguration: null));
        }

        public FoundingGuard Guard { get; }

        public ClusterSelection Entry { get; }

        public PeerHello Hello => Entry.Decision is { } decided
            ? Entry.Greeting with { Cluster = decided.Cluster, FirstConfiguration = decided.FirstConfiguration }
            : Entry.Greeting;

        /// <summary>The cluster id that the node announces through gossip.</summary>
        public ClusterId Cluster { get; set; }

        public static void AllMeet(Joiner[] nodes)
        {
            foreach (var node in nodes)
            {
                foreach (var other in nodes.Where(other => other != node))
                {
                    node.Entry.OnGreeting(other.Hello);
                }
            }
        }

        public void Sees(params Joiner[] nodes) => Entry.OnGossip([.. nodes.Select(node => node.Gossiped)], []);

        private GossipPeer Gossiped => new(
            id, name, "keva", Cluster, $"{name}:3700", $"{name}:3800", "1", IsJoining: Cluster.IsNone, GossipStatus.Alive);
    }
}
