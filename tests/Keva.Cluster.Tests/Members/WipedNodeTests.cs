using System.Net;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Members;

/// <summary>
/// A node that loses its directory also loses its votes and acknowledged entries, so it must not vote under its old identity. It rejoins as
/// a new member that replaces the old one.
/// </summary>
public sealed class WipedNodeTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Wiped_founders_and_joiners_rejoin_with_new_ids_and_replace_their_old_members()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var joiner = cluster.Add("joiner", cluster.Nodes[0]);
        joiner.Start();
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 4);
        var listed = cluster.AllBut(await cluster.LeaderAsync(), joiner)[0];
        Assert.True((await listed.Client.SetAsync("before", "x")).IsSuccess);

        await using var watch = MembershipMonitor.ForDuplicates(cluster.Nodes);
        foreach (var wiped in new[] { listed, joiner })
        {
            var old = (await cluster.Nodes[0].Client.ClusterAsync())[wiped.Name].Id;
            await wiped.KillAsync();
            wiped.Wipe();
            wiped.Start();
            await Eventually.BecomesTrueAsync(
                async () => (await cluster.AllBut(wiped)[0].Client.ClusterAsync()).Members
                    .Any(member => member.Name == wiped.Name && member.Id != old),
                $"{wiped.Name} has a new entry");
            output.WriteLine($"{wiped.Name}: a voter again after {await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 4)} more");
            await wiped.WaitUntilReadyAsync();
            Assert.Equal("x", (await wiped.Client.GetStaleAsync("before")).Text);
            Assert.True((await wiped.Client.SetAsync("by " + wiped.Name, "y")).IsSuccess);
        }

        await watch.AssertNoViolationAsync();
    }

    [Fact]
    public async Task A_wiped_node_rejoins_automatically_under_its_name_at_a_new_address()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var wiped = cluster.AllBut(await cluster.LeaderAsync())[0];
        Assert.True((await wiped.Client.SetAsync("before", "x")).IsSuccess);
        await wiped.KillAsync();
        wiped.Wipe();
        wiped.TakeOtherPorts();
        cluster.WriteConfiguration();
        wiped.Start();

        output.WriteLine($"a voter again after {await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 3)}");
        await wiped.WaitUntilReadyAsync();
        Assert.Equal("x", (await wiped.Client.GetAsync("before")).Text);
        Assert.Equal(wiped.PeerAddress, (await cluster.AllBut(wiped)[0].Client.ClusterAsync())[wiped.Name].KevaAddress);
    }

    [Fact]
    public async Task A_wiped_node_does_not_count_towards_the_old_quorum()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            output, settings: [.. ElectionTimeouts.Quick, "http.leader-wait=500ms", "http.request-timeout=1s"]);
        var (wiped, dead, last) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await Eventually.BecomesTrueAsync(async () => (await last.Client.SetAsync("before", "x")).IsSuccess, "a write is in time");
        await Task.WhenAll(wiped.KillAsync(), dead.KillAsync());
        wiped.Wipe();
        wiped.Start();
        await last.WaitForLogAsync($"Connected to {wiped.Name} at {wiped.PeerAddress}");
        output.WriteLine(await wiped.WaitUntilNotReadyAsync("waits until the leader adds it to the cluster"));
        await Eventually.BecomesTrueAsync(
            async () => (await last.Client.SetAsync("alone", "z")).Code == "no_leader", "the last of the old members has no majority");
        var refused = await wiped.Client.SetAsync("through the wiped node", "z");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.Status);
        Assert.Null((await last.Client.ClusterAsync()).Leader);
        Assert.Null((await wiped.Client.ClusterAsync()).Leader);

        dead.Start();
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 3);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal("x", (await wiped.Client.GetAsync("before")).Text);
    }
}
