using Keva.Cluster.Tests.Harness;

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
}
