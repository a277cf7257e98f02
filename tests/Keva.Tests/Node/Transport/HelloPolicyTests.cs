using Keva.Node.Contracts;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Tests.Node.Transport;

public sealed class HelloPolicyTests
{
    private static readonly PeerHello Host1 = Samples.HelloOf(Samples.Host1);
    private static readonly PeerHello Host2 = Samples.HelloOf(Samples.Host2);
    private static readonly PeerHello ForeignHello =
        Samples.HelloOf(new RaftMember(new NodeId(9), "host9", "localhost:3709", "localhost:3809"));
    private static readonly PeerHello FormedHost1 = Form(Host1);

    [Fact]
    public void Two_nodes_that_are_forming_a_cluster_may_connect() =>
        Assert.Null(Validate(Host1, configuration: null, Host2));

    [Fact]
    public void Two_members_of_one_cluster_may_connect() =>
        Assert.Null(Validate(FormedHost1, Samples.Configuration, Form(Host2)));

    [Fact]
    public void Another_cluster_name_is_refused()
    {
        var reason = Validate(Host1, configuration: null, Host2 with { ClusterName = "other" });

        Assert.Equal("other cluster: 'host1' is in 'keva', 'host2' in 'other'", reason);
    }

    [Fact]
    public void Another_cluster_of_the_same_name_is_refused()
    {
        var reason = Validate(FormedHost1, Samples.Configuration, Form(Host2) with { Cluster = new ClusterId(0xc2) });

        Assert.Contains("00000000000000c1", reason, StringComparison.Ordinal);
        Assert.Contains("never merge", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_without_an_id_is_refused() =>
        Assert.Contains("no node id", Validate(Host1, configuration: null, Host2 with { Node = NodeId.None }), StringComparison.Ordinal);

    [Fact]
    public void A_node_that_dials_itself_is_refused() =>
        Assert.Contains("talks to itself", Validate(Host1, configuration: null, Host1), StringComparison.Ordinal);

    [Fact]
    public void The_refusal_of_a_duplicate_node_id_names_both_addresses()
    {
        var reason = Validate(Host1, configuration: null, Host1 with { PeerAddress = "elsewhere:3700" });

        Assert.Contains("localhost:3700", reason, StringComparison.Ordinal);
        Assert.Contains("elsewhere:3700", reason, StringComparison.Ordinal);
        Assert.Contains("copied", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_nodes_of_one_name_are_refused() =>
        Assert.Contains(
            "two nodes are called 'host1'",
            Validate(Host1, configuration: null, ForeignHello with { Name = "host1" }),
            StringComparison.Ordinal);

    [Fact]
    public void A_wiped_node_may_connect_while_its_former_identity_is_offline()
    {
        var wiped = Host2 with { Node = new NodeId(3) };

        Assert.Null(Validate(FormedHost1, Samples.Configuration, wiped));
        Assert.Null(Validate(wiped, configuration: null, FormedHost1));
    }

    [Fact]
    public void A_node_with_the_name_of_a_connected_member_is_refused()
    {
        var second = Host2 with { Node = new NodeId(3), PeerAddress = "elsewhere:3701" };

        var reason = HelloPolicy.WhyRefused(
            FormedHost1, Samples.Configuration, node => node == Samples.Host2.Id ? Host2.PeerAddress : null, second);

        Assert.Contains("'host2' is running already", reason, StringComparison.Ordinal);
        Assert.Contains("elsewhere:3701", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_connected_member_may_connect_again_from_the_same_address() =>
        Assert.Null(HelloPolicy.WhyRefused(FormedHost1, Samples.Configuration, _ => Host2.PeerAddress, Form(Host2)));

    [Fact]
    public void A_copy_of_a_connected_member_at_another_address_is_refused()
    {
        var copy = Form(Host2) with { PeerAddress = "elsewhere:3701" };

        var reason = HelloPolicy.WhyRefused(FormedHost1, Samples.Configuration, _ => Host2.PeerAddress, copy);

        Assert.Contains($"at {Host2.PeerAddress} and at elsewhere:3701", reason, StringComparison.Ordinal);
        Assert.Null(Validate(FormedHost1, Samples.Configuration, copy));
    }

    [Fact]
    public void A_new_node_may_connect_with_or_without_a_cluster_id()
    {
        Assert.Null(Validate(FormedHost1, Samples.Configuration, ForeignHello));
        Assert.Null(Validate(FormedHost1, Samples.Configuration, Form(ForeignHello)));
        Assert.Null(Validate(ForeignHello, configuration: null, FormedHost1));
    }

    private static string? Validate(PeerHello own, ClusterConfiguration? configuration, PeerHello remote) =>
        HelloPolicy.WhyRefused(own, configuration, _ => null, remote);

    private static PeerHello Form(PeerHello hello) =>
        hello with { Cluster = new ClusterId(0xc1), FirstConfiguration = Samples.Configuration };
}
