using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Upgrades;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Commands;

namespace Keva.Tests.Node.Group.Upgrades;

/// <summary>During a rolling upgrade, a cluster writes only commands that all its nodes can read.</summary>
public sealed class CommandVersionPolicyTests
{
    private static readonly NodeId Self = new(1);

    private readonly CommandVersionPolicy upgrade = new(Self);

    private static ClusterConfiguration Cluster(int version = CommandVersions.First) =>
        ClusterConfiguration.OfVoters(
            [.. new ulong[] { 1, 2, 3 }.Select(id =>
                new RaftMember(new NodeId(id), $"host{id}", $"host{id}:3700", $"host{id}:3800"))], version);

    private static Dictionary<NodeId, PeerConnected> Connected(params (ulong Id, int Version)[] peers) =>
        peers.ToDictionary(peer => new NodeId(peer.Id), peer => new PeerConnected(new NodeId(peer.Id), "1.0", peer.Version));

    private static PeerHello Peer(string release, int version) =>
        new("keva", new ClusterId(1), new NodeId(4), "host4", "host4:3700", "host4:3800", release, FirstConfiguration: null)
        {
            CommandVersion = version,
        };

    [Fact]
    public void The_command_version_rises_once_all_members_support_it()
    {
        Assert.Null(upgrade.Next(Cluster(), Connected((2, CommandVersions.Latest), (3, CommandVersions.First)), CommandVersions.Latest));
        Assert.Equal(
            CommandVersions.Latest,
            upgrade.Next(Cluster(), Connected((2, CommandVersions.Latest), (3, CommandVersions.Latest)), CommandVersions.Latest));
        Assert.Null(upgrade.Next(
            Cluster(CommandVersions.Latest), Connected((2, CommandVersions.Latest), (3, CommandVersions.Latest)), CommandVersions.Latest));
    }

    [Fact]
    public void The_command_version_rises_no_higher_than_requested()
    {
        var connected = Connected((2, CommandVersions.Latest), (3, CommandVersions.Latest));

        Assert.Equal(CommandVersions.Automatic, upgrade.Next(Cluster(), connected, CommandVersions.Automatic));
        Assert.Null(upgrade.Next(Cluster(CommandVersions.Automatic), connected, CommandVersions.Automatic));
        Assert.Null(upgrade.Next(Cluster(CommandVersions.Latest), connected, CommandVersions.Automatic));
    }

    [Fact]
    public void A_disconnected_member_holds_back_every_version_above_the_floor()
    {
        const int Later = CommandVersions.Floor + 1;
        var connected = Connected((2, Later));

        Assert.Equal(CommandVersions.Floor, upgrade.VersionOf(new NodeId(3), connected));
        Assert.Null(upgrade.Next(Cluster(CommandVersions.Floor), connected, Later));
        Assert.Contains("host3", upgrade.HeldBackBy(Cluster(CommandVersions.Floor), connected, Later));
        Assert.DoesNotContain("host2", upgrade.HeldBackBy(Cluster(CommandVersions.Floor), connected, Later));
    }

    [Fact]
    public void A_peer_that_cannot_read_the_floor_is_refused_by_every_node()
    {
        var old = Peer("1.2.0", CommandVersions.Floor - 1);

        foreach (var configuration in (ClusterConfiguration?[])[null, Cluster(), Cluster(CommandVersions.Floor)])
        {
            var reason = HelloPolicy.WhyTooOld(configuration, old);
            Assert.StartsWith("'host4' runs Keva 1.2.0", reason, StringComparison.Ordinal);
            Assert.Contains("stop all nodes", reason, StringComparison.Ordinal);
            Assert.Null(HelloPolicy.WhyTooOld(configuration, Peer("1.3.0", CommandVersions.Floor)));
        }
    }

    [Fact]
    public void A_peer_too_old_for_the_command_version_is_refused() => Assert.StartsWith(
        "'host4' runs Keva 1.3.0, which is too old to read",
        HelloPolicy.WhyTooOld(Cluster(CommandVersions.Floor + 1), Peer("1.3.0", CommandVersions.Floor)),
        StringComparison.Ordinal);

    [Fact]
    public void An_encoded_configuration_includes_the_command_version_unless_it_is_the_first_version()
    {
        foreach (var version in (int[])[CommandVersions.First, CommandVersions.Latest, ushort.MaxValue])
        {
            foreach (var actors in (ActorCluster[])[ActorCluster.None, new ActorCluster(new NodeRun(Self, 7), [])])
            {
                var configuration = ConfigurationChange.ToHaveActors(actors).ApplyTo(Cluster(version), out _)!;
                var bytes = ClusterConfigurationCodec.Encode(configuration);

                Assert.Equal(version > CommandVersions.First ? 3 : actors.IsNone ? 1 : 2, bytes.Span[0]);
                Assert.True(ClusterConfigurationCodec.TryDecode(bytes.Span, out var read));
                Assert.Equal(configuration, read);
                Assert.Equal(version, read.JointlyWith(read).WithoutOutgoing().CommandVersion);
            }
        }
    }
}
