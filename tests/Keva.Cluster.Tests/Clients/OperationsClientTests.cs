using Keva.Client;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Clients;

/// <summary>An application uses the client for the operations of <c>keva cluster</c>.</summary>
public sealed class OperationsClientTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_client_manages_the_cluster_and_streams_events_across_a_failover()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        await using var keva = new KevaClient($"{cluster.Nodes[0].Url},{cluster.Nodes[1].Url}");
        Assert.True(await keva.Operations.TransferLeadershipAsync("host2"));
        await Eventually.BecomesTrueAsync(async () => (await keva.Operations.GetClusterAsync()).Leader == "host2", "host2 leads");

        Assert.Equal(
            "quorum_at_risk", (await Assert.ThrowsAsync<KevaException>(() => keva.Operations.LeaveAsync(cluster["host3"].Url))).Code);
        await keva.Operations.LeaveAsync(cluster["host3"].Url, force: true);
        Assert.Equal(
            ["host1", "host2"],
            (await keva.Operations.GetClusterAsync()).Members.Select(member => member.Name).Order(StringComparer.Ordinal));
        Assert.False(await keva.Operations.RemoveAsync("host3"));

        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        await using var events = keva.Operations.WatchEventsAsync(since: 0, deadline.Token).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        await cluster["host1"].KillAsync();
        while (events.Current is not { Kind: "member_suspected" or "member_failed", Member: "host1" })
        {
            Assert.True(await events.MoveNextAsync());
        }
    }
    [Fact]
    public async Task The_client_manages_a_space_from_creation_to_deletion()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4);
        await using var keva = new KevaClient(cluster.Nodes[3].Url);
        Assert.Empty(await keva.Operations.GetSpacesAsync());
        await keva.SetAsync("taken/x", "1");
        Assert.Equal(
            "precondition_failed", (await Assert.ThrowsAsync<KevaException>(() => keva.Operations.CreateSpaceAsync("taken/"))).Code);
        Assert.Equal("bad_request", (await Assert.ThrowsAsync<KevaException>(() => keva.Operations.CreateSpaceAsync("no-slash"))).Code);

        var created = await keva.Operations.CreateSpaceAsync("cache/");
        Assert.Equal(("cache/", 3, false), (created.Prefix, created.Members.Count, created.IsEnding));
        await keva.SetAsync("cache/x", "12345");
        await Eventually.BecomesTrueAsync(
            async () => await keva.Operations.GetSpaceAsync("cache/") is { Leader: not null, Keys: 1, Bytes: >= 12, MovingTo: null },
            "the space has one key, and a leader");

        var (from, to) = (created.Members[0], cluster.Nodes.Single(node => !created.Members.Contains(node.Name)).Name);
        Assert.Equal(
            "bad_request", (await Assert.ThrowsAsync<KevaException>(() => keva.Operations.MoveSpaceAsync("cache/", to, from))).Code);
        Assert.NotNull(await keva.Operations.MoveSpaceAsync("cache/", from, to));
        await Eventually.BecomesTrueAsync(
            async () =>
                await keva.Operations.GetSpaceAsync("cache/") is { MovingTo: null } space
                && space.Members.Contains(to)
                && !space.Members.Contains(from),
            "the replica has moved");

        Assert.True(await keva.Operations.DeleteSpaceAsync("cache/"));
        Assert.False(await keva.Operations.DeleteSpaceAsync("cache/"));
        Assert.Null(await keva.Operations.GetSpaceAsync("cache/"));
        Assert.Null(await keva.Operations.MoveSpaceAsync("cache/", from, to));
        Assert.Null(await keva.GetAsync("cache/x"));
    }
}
