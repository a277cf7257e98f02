using System.Net;
using System.Net.Sockets;
using Keva.Node.Security.Admission;
using Keva.Raft.Membership;

namespace Keva.Tests.Node.Security.Admission;

public sealed class AddressAdmissionTests
{
    [Theory]
    [InlineData("127.0.0.1", true)]
    [InlineData("127.0.1.1", true)]
    [InlineData("::1", true)]
    [InlineData("10.0.0.1", true)]
    [InlineData("10.0.0.2", false)]
    [InlineData("fd00::2", false)]
    [InlineData("255.255.255.255", false)]
    public async Task By_default_only_the_own_machine_is_admitted(string address, bool isAdmitted) =>
        Assert.Equal(isAdmitted, await new TestAdmission().AdmitsAsync(address));

    [Theory]
    [InlineData("10.0.1.0/24", "10.0.1.255", true)]
    [InlineData("10.0.1.0/24", "10.0.2.0", false)]
    [InlineData("10.0.1.7", "10.0.1.7", true)]
    [InlineData("10.0.1.7", "10.0.1.8", false)]
    [InlineData("fd00::/8", "fd12::1", true)]
    [InlineData("0.0.0.0/0", "192.0.2.1", true)]
    [InlineData("0.0.0.0/0", "fd12::1", false)]
    [InlineData("::/0", "fd12::1", true)]
    [InlineData("none", "10.0.1.7", false)]
    public async Task The_allow_list_admits_its_networks_and_hosts(string allowed, string address, bool isAdmitted) =>
        Assert.Equal(isAdmitted, await new TestAdmission(allow: [allowed]).AdmitsAsync(address));

    [Theory]
    [InlineData("10.1/16")]
    [InlineData("010.0.0.0/8")]
    [InlineData("10.0.0.0/33")]
    [InlineData("10.0.0.*")]
    [InlineData("10.0.0")]
    [InlineData("10.0.0.1:3800")]
    [InlineData("10.0.0.1 10.0.0.2")]
    [InlineData("0.0.0.0")]
    [InlineData("*")]
    [InlineData("")]
    [InlineData("None")]
    [InlineData("all")]
    [InlineData("Any")]
    [InlineData("true")]
    [InlineData("10.0.0.1-9")]
    [InlineData("10.0.0.1-10.0.0.9")]
    [InlineData("none", "10.0.0.1")]
    public void An_allow_list_that_could_be_misread_is_refused(params string[] items)
    {
        AllowList.Read(items, out var problem);

        Assert.NotNull(problem);
    }

    [Fact]
    public void None_is_a_choice_and_an_empty_list_is_not()
    {
        Assert.True(AllowList.Read(["none"], out _).IsChosen);
        Assert.False(AllowList.Read([], out _).IsChosen);
    }

    [Fact]
    public async Task A_listed_name_admits_its_present_addresses()
    {
        var node = new TestAdmission(listed: ["pods"]);
        node.SetName("pods", "10.0.0.2", "::ffff:10.0.0.3");
        Assert.True(await node.AdmitsAsync("10.0.0.2"));
        Assert.True(await node.AdmitsAsync("10.0.0.3"));

        node.SetName("pods", "10.0.0.3", "10.0.0.4");
        node.Time.Advance(HostAddresses.MinLookupInterval);

        Assert.True(await node.AdmitsAsync("10.0.0.4"));
        Assert.False(await node.AdmitsAsync("10.0.0.2"));
    }

    [Fact]
    public async Task An_address_that_a_name_has_lost_is_forgotten_although_no_stranger_calls()
    {
        var node = new TestAdmission(listed: ["db2"]);
        node.SetName("db2", "10.0.0.2");
        Assert.True(await node.AdmitsAsync("10.0.0.2"));

        node.Names.Clear();
        node.Time.Advance(HostAddresses.MaxLookupInterval);

        Assert.False(node.Addresses.Admits(IPAddress.Parse("10.0.0.2")));
    }

    [Fact]
    public async Task An_outage_of_the_name_servers_locks_nobody_out()
    {
        var node = new TestAdmission(listed: ["db2"]);
        node.SetName("db2", "10.0.0.2");
        Assert.True(await node.AdmitsAsync("10.0.0.2"));

        node.Names["db2"] = Task.FromException<IPAddress[]>(new SocketException((int)SocketError.TryAgain));
        node.Time.Advance(HostAddresses.MaxLookupInterval);

        Assert.Equal(2, node.Lookups);
        Assert.True(await node.AdmitsAsync("10.0.0.2"));
    }

    [Fact]
    public async Task A_name_that_gets_no_answer_delays_only_strangers_and_only_briefly()
    {
        var node = new TestAdmission(listed: ["silent", "db2"]);
        node.Names["silent"] = new TaskCompletionSource<IPAddress[]>().Task;
        node.SetName("db2", "10.0.0.2");

        Assert.True(await node.AdmitsAsync("10.0.0.2"));
        var stranger = node.AdmitsAsync("10.0.0.9");
        node.Time.Advance(HostAddresses.LookupTimeout);

        Assert.False(await stranger);
    }

    [Fact]
    public async Task A_flood_of_strangers_causes_one_lookup_a_second_and_a_bounded_list()
    {
        var node = new TestAdmission(listed: ["db2"]);

        for (var number = 0; number < 1000; number++)
        {
            Assert.NotNull(await node.Peers.CheckGossipAsync(new IPAddress([192, 0, (byte)(number / 256), (byte)number])));
        }

        Assert.Equal(1, node.Lookups);
        Assert.Equal(RefusedAddresses.MaxCount, node.Addresses.Refused.Count);
    }

    [Fact]
    public async Task The_host_of_a_member_is_admitted_until_the_member_is_removed()
    {
        var node = new TestAdmission();

        node.SetMembers(1, 2);
        Assert.True(await node.AdmitsAsync("10.0.0.2"));

        node.SetMembers(1);
        Assert.False(await node.AdmitsAsync("10.0.0.2"));
    }

    [Fact]
    public async Task A_member_that_serves_clients_in_another_network_is_admitted_from_there()
    {
        var node = new TestAdmission();

        node.Addresses.SetConfiguration(ClusterConfiguration.OfVoters([TestAdmission.MemberAt(2) with { HttpAddress = "10.1.0.2:3800" }]));

        Assert.True(await node.AdmitsAsync("10.1.0.2"));
    }

    [Fact]
    public async Task A_host_that_an_operator_tells_the_node_to_join_is_admitted()
    {
        var node = new TestAdmission();

        node.Addresses.Invite(["10.0.0.2:3700", "no port"]);

        Assert.True(await node.AdmitsAsync("10.0.0.2"));
    }

    [Fact]
    public void A_refused_address_is_listed_until_it_is_admitted_or_has_long_been_silent()
    {
        var node = new TestAdmission();
        var (member, stranger) = (IPAddress.Parse("10.0.0.2"), IPAddress.Parse("10.0.0.9"));
        node.Addresses.RecordRefusal(member);
        node.Time.Advance(TimeSpan.FromSeconds(1));
        node.Addresses.RecordRefusal(stranger);
        Assert.Equal([stranger, member], node.Addresses.Refused);

        node.SetMembers(1, 2);
        Assert.Equal([stranger], node.Addresses.Refused);

        node.Time.Advance(RefusedAddresses.Retention);
        Assert.Empty(node.Addresses.Refused);
    }
}
