using System.Net;
using Keva.Node.Contracts;
using Keva.Node.Security.Admission;
using Keva.Node.Security.Tls;
using Keva.Raft;
using Keva.Serf;
using static Keva.Tests.Node.Security.Admission.TestAdmission;

namespace Keva.Tests.Node.Security.Admission;

public sealed class PeerAdmissionTests
{
    private static readonly IPAddress Elsewhere = IPAddress.Parse("192.0.2.7");
    private static readonly PeerHello Db2 = HelloOf(MemberAt(2));
    private static readonly byte[] Key = [.. Enumerable.Repeat((byte)1, 32)];
    private static readonly byte[] OtherKey = [.. Enumerable.Repeat((byte)2, 32)];

    private readonly TestAdmission node = new();

    [Fact]
    public async Task A_stranger_is_refused_in_both_directions_and_learns_the_ways_in_but_no_id()
    {
        node.SetMembers(1);

        var refusal = await node.Peers.CheckCallerAsync(Db2, Elsewhere, hasCertificate: false);

        Assert.Matches("192.0.2.7.*--allow.*gossip key.*certificates", refusal);
        Assert.True(PeerAdmission.IsRefusal(refusal!));
        Assert.DoesNotContain(Self.Id.ToString(), refusal, StringComparison.Ordinal);
        Assert.NotNull(await node.Peers.CheckAnswerAsync(Db2, Elsewhere, hasCertificate: false));
        Assert.NotNull(await node.Peers.CheckGossipAsync(Elsewhere));
        Assert.False(node.Peers.AdmitsDatagram(Elsewhere));
        Assert.Equal([Elsewhere], node.Addresses.Refused);
    }

    [Fact]
    public async Task A_certificate_admits_a_node_but_not_the_clients_on_its_machine()
    {
        Assert.Null(await node.Peers.CheckCallerAsync(Db2, Elsewhere, hasCertificate: true));
        Assert.Null(await node.Peers.CheckAnswerAsync(Db2, Elsewhere, hasCertificate: true));
        Assert.False(node.Addresses.Admits(Elsewhere));
    }

    [Fact]
    public async Task A_member_is_admitted_at_any_address_and_takes_its_admission_along()
    {
        var later = IPAddress.Parse("192.0.2.8");
        node.SetMembers(1, 2);
        Assert.Null(await node.Peers.CheckAnswerAsync(Db2, Elsewhere, hasCertificate: false));

        Assert.Null(await node.Peers.CheckCallerAsync(Db2, Elsewhere, hasCertificate: false));
        Assert.True(node.Peers.AdmitsDatagram(Elsewhere));

        Assert.Null(await node.Peers.CheckCallerAsync(Db2, later, hasCertificate: false));
        Assert.False(node.Peers.AdmitsDatagram(Elsewhere));

        node.SetMembers(1);
        Assert.False(node.Peers.AdmitsDatagram(later));
        Assert.NotNull(await node.Peers.CheckCallerAsync(Db2, later, hasCertificate: false));
    }

    [Fact]
    public async Task A_member_needs_both_the_id_of_the_cluster_and_its_own_id()
    {
        node.SetMembers(1, 2);
        PeerHello[] posing =
        [
            Db2 with { Cluster = new ClusterId(0xc2) },
            Db2 with { Cluster = ClusterId.None },
            Db2 with { Node = new NodeId(9) },
            Db2 with { Node = new NodeId(9), Callee = new NodeId(8) },
            Db2 with { Cluster = new ClusterId(0xc2), Callee = Self.Id },
        ];

        foreach (var hello in posing)
        {
            Assert.NotNull(await node.Peers.CheckCallerAsync(hello, Elsewhere, hasCertificate: false));
            Assert.NotNull(await node.Peers.CheckAnswerAsync(hello, Elsewhere, hasCertificate: false));
        }
    }

    [Fact]
    public async Task A_joining_node_admits_members_that_it_does_not_know_for_as_long_as_it_joins()
    {
        Assert.Null(await node.Peers.CheckCallerAsync(Db2 with { Callee = Self.Id }, Elsewhere, hasCertificate: false));

        node.Time.Advance(TimeSpan.FromHours(1));

        Assert.Null(await node.Peers.CheckAnswerAsync(Db2, Elsewhere, hasCertificate: false));
        Assert.True(node.Peers.AdmitsDatagram(Elsewhere));
    }

    [Fact]
    public async Task A_member_forgets_a_caller_that_its_log_does_not_confirm()
    {
        node.SetMembers(1);
        Assert.Null(await node.Peers.CheckCallerAsync(Db2 with { Callee = Self.Id }, Elsewhere, hasCertificate: false));
        Assert.True(node.Peers.AdmitsDatagram(Elsewhere));

        node.Time.Advance(KnownMembers.UnconfirmedLifetime);

        Assert.False(node.Peers.AdmitsDatagram(Elsewhere));
    }

    [Fact]
    public async Task An_answer_cannot_get_in_by_repeating_the_id_of_this_node()
    {
        node.SetMembers(1);

        Assert.NotNull(await node.Peers.CheckAnswerAsync(Db2 with { Callee = Self.Id }, Elsewhere, hasCertificate: false));
    }

    [Fact]
    public void Only_a_member_names_the_node_that_it_calls()
    {
        var greeting = HelloOf(Self) with { Callee = Db2.Node };
        Assert.True(node.Peers.AddCredentials(greeting).Callee.IsNone);

        node.SetMembers(1);

        Assert.Equal(Db2.Node, node.Peers.AddCredentials(greeting).Callee);
    }

    [Fact]
    public async Task Any_key_of_the_keyring_admits_the_node_that_has_made_the_proof()
    {
        var greeting = new TestAdmission { Keyring = Keyring.Of(Key) }.Peers.AddCredentials(Db2 with { Cluster = ClusterId.None });
        Assert.NotNull(await node.Peers.CheckCallerAsync(greeting, Elsewhere, hasCertificate: false));

        node.Keyring = Keyring.Of(OtherKey);
        Assert.NotNull(await node.Peers.CheckCallerAsync(greeting, Elsewhere, hasCertificate: false));

        node.Keyring = Keyring.Of(OtherKey, Key);
        Assert.Null(await node.Peers.CheckCallerAsync(greeting, Elsewhere, hasCertificate: false));
        Assert.Null(await node.Peers.CheckAnswerAsync(greeting, Elsewhere, hasCertificate: false));
        Assert.NotNull(await node.Peers.CheckCallerAsync(greeting with { Node = new NodeId(9) }, Elsewhere, hasCertificate: false));
        Assert.NotNull(await node.Peers.CheckCallerAsync(Db2, Elsewhere, hasCertificate: false));
    }

    [Theory]
    [InlineData(TlsMode.Off, true)]
    [InlineData(TlsMode.Accept, false)]
    [InlineData(TlsMode.Send, false)]
    [InlineData(TlsMode.Required, true)]
    public async Task With_a_key_gossip_comes_from_anywhere_unless_the_node_also_takes_plain_text(TlsMode tls, bool isOpen)
    {
        var peers = new TestAdmission(tls: tls) { Keyring = Keyring.Of(Key) }.Peers;

        Assert.Equal(isOpen, peers.AdmitsDatagram(Elsewhere));
        Assert.Equal(isOpen, await peers.CheckGossipAsync(Elsewhere) is null);
    }

    [Fact]
    public void A_dropped_datagram_makes_the_node_look_its_names_up()
    {
        var listing = new TestAdmission(listed: ["db2"]);
        listing.SetName("db2", Elsewhere.ToString());

        listing.Peers.AdmitsDatagram(Elsewhere);

        Assert.True(listing.Peers.AdmitsDatagram(Elsewhere));
        Assert.Empty(listing.Addresses.Refused);
    }
}
