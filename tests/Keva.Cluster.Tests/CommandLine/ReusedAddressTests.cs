using System.Text.Json;
using Keva.Api;
using Keva.Cli.Commands.Repairs;
using Keva.Cli.Commands.Verification;
using Keva.Cli.Connection;
using Keva.Store.Commands;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>The command asks host1, which lists the address of host2. Either host2 or another node answers there.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class ReusedAddressTests
{
    private const string ClusterId = "00000000000000aa";

    [Theory]
    [InlineData("host2", new[] { "host1", "host2" })]
    [InlineData("stranger", new[] { "host1" })]
    public async Task A_repair_takes_only_a_known_node_for_a_survivor(string answering, string[] expected)
    {
        await using var second = Node(answering, () => ReplicasOf(answering, []));
        await using var first = Node("host1", () => ReplicasOf("host1", [new("host2", "host2", "", second.Authority)]));

        var found = await new RunningSurvivors(AddressOf(first)).FindAsync(stopped: [], default);

        Assert.Equal(expected, found.Select(node => node.Name));
    }

    [Theory]
    [InlineData("host2", new string[0])]
    [InlineData("stranger", new[] { "host2" })]
    public async Task A_verification_takes_a_member_for_ready_only_if_that_member_says_so(string answering, string[] notReady)
    {
        List<ClusterMemberModel> members = [];
        await using var second = Node(answering, () => ViewOf(answering, members));
        await using var first = Node("host1", () => ViewOf("host1", members));
        members.AddRange([Member("host1", first), Member("host2", second)]);
        using var connection = new NodeConnection(AddressOf(first));
        var balancer = new NodeBalancer(clients: 1, TimeProvider.System) { Changed = static _ => { } };
        var poller = new MemberPoller(connection, balancer, TimeProvider.System);

        await poller.FindAsync(default);

        Assert.Equal(notReady, poller.NotReady);
    }

    private static StubHttpServer Node(string name, Func<string> answer) => new(_ => answer(), headers: $"Keva-Node: {name}\r\n");

    private static NodeAddress AddressOf(StubHttpServer server) => new(new Uri(server.Url), server.Url);

    private static ClusterMemberModel Member(string name, StubHttpServer server) =>
        new(name, name, KevaAddress: "", server.Authority, "voter", "up", MatchIndex: 1, AppliedIndex: 1, StateHash: null, Version: null);

    private static string ReplicasOf(string node, KnownMemberModel[] members) =>
        JsonSerializer.Serialize(new ReplicasModel(node, node, ClusterId, members, []), ApiJson.Default.ReplicasModel);

    private static string ViewOf(string node, List<ClusterMemberModel> members)
    {
        var health = new HealthModel(null, Voters: 2, Serving: 2, Needed: 2, Survives: 0, HasQuorum: true, [], [], "", [], []);
        var view = new ClusterModel(
            "demo", "host1", Term: 1, CommitIndex: 1, AppliedIndex: 1, ClusterId, node, Ready: true, NotReadyReason: null,
            CommandVersions.Latest, UpgradeWaitsFor: [], members, health, NodeId: node, FullVoters: []);
        return JsonSerializer.Serialize(view, ApiJson.Default.ClusterModel);
    }
}
