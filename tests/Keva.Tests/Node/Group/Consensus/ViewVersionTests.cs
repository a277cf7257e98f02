using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.Upgrades;
using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store.Commands;
using Keva.Tests.Raft.Harness;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Group.Consensus;

/// <summary>A client refuses an answer that names too low a command version. So a node that serves must never name one.</summary>
public sealed class ViewVersionTests
{
    [Theory]
    [InlineData(1, 0)]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 2)]
    public void A_node_serves_exactly_when_its_view_names_the_raised_version(int configurations, int committed)
    {
        var server = new ServerUnderTest(1);
        var term = new Term(1);
        var raised = ClusterConfigurationCodec.Encode(ClusterConfiguration.OfVoters(server.Configuration.Members, CommandVersions.Floor));
        var entries = Enumerable.Range(1, configurations)
            .Select(index => new LogEntry(new LogIndex(index), term, EntryKind.Configuration, raised));
        server.Receive(2, new AppendEntriesRequest(term, EntryId.Zero, new EntryBatch([.. entries]), new LogIndex(committed)));

        var view = ViewOf(server);

        Assert.Equal((committed > 0, committed > 0), (view.VersionWait is null, view.CommandVersion == CommandVersions.Floor));
    }

    private static ClusterView ViewOf(ServerUnderTest server)
    {
        Dictionary<NodeId, PeerConnected> connected = [];
        var floor = new VersionFloor(GroupId.Zero, server.Core, connected, TimeSpan.Zero, NullLogger.Instance);
        var identity = new ClusterIdentity("keva", new ClusterId(1), server.Id, "n1", "2.0", new MemberAddresses("", ""), IsJoiner: false);
        return new ClusterViewBuilder(identity, server.Core, floor, () => TimeSpan.Zero)
            .Build(server.Driver, connected, [], actorCluster: null, ClusterHealth.Empty, CommandVersions.Floor)
            .View;
    }
}
