using Keva.Node.Consensus;
using Keva.Node.Group.Membership;
using Keva.Node.Remoting;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Commands;

namespace Keva.Tests.Node.Group.Membership;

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
    public void A_disconnected_member_blocks_a_command_version_upgrade()
    {
        var connected = Connected((2, CommandVersions.Latest));

        Assert.Null(upgrade.Next(Cluster(), connected, CommandVersions.Latest));
        Assert.Equal(["host3"], upgrade.HeldBackBy(Cluster(), connected, CommandVersions.Latest));
        Assert.Empty(upgrade.HeldBackBy(Cluster(CommandVersions.Latest), connected, CommandVersions.Latest));
    }

    [Fact]
    public void A_peer_too_old_for_the_command_version_is_refused()
    {
        var old = new PeerHello(
            "keva", new ClusterId(1), new NodeId(4), "host4", "host4:3700", "host4:3800", "0.1.0", FirstConfiguration: null);

        Assert.Null(HelloPolicy.WhyTooOld(Cluster(), old));
        Assert.StartsWith(
            "'host4' runs Keva 0.1.0, which is too old to read",
            HelloPolicy.WhyTooOld(Cluster(CommandVersions.Latest), old),
            StringComparison.Ordinal);
        Assert.Null(HelloPolicy.WhyTooOld(Cluster(CommandVersions.Latest), old with { CommandVersion = CommandVersions.Latest }));
    }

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
