using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Members;

/// <summary>The sockets, the identity file and the exit code that the simulator's stories of founders leave out.</summary>
public sealed class EmptyFounderTests(ITestOutputHelper output)
{
    private const string DialsOften = "transport.reconnect-backoff-max=200ms";

    [FactOnLinux]
    public async Task A_founder_without_its_directory_rejoins_or_stops_as_soon_as_a_member_reaches_it()
    {
        await using var cluster = new ClusterUnderTest(output, size: 0, ElectionTimeouts.Quick);
        var founder = cluster.Add("founder");
        NodeUnderTest[] members = [cluster.Add("second", founder), cluster.Add("third", founder)];
        founder.Start();
        Array.ForEach(members, member => member.Start(DialsOften));
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 3);
        await founder.WaitUntilReadyAsync();
        Assert.True((await founder.Client.SetAsync("a", "1")).IsSuccess);

        await founder.KillAsync();
        founder.Wipe();
        founder.Start();
        await founder.WaitUntilReadyAsync();
        Assert.Equal("1", (await founder.Client.GetAsync("a")).Text);

        // The members are silent while the founder listens.
        Array.ForEach(members, member => member.Pause());
        await founder.KillAsync();
        founder.Wipe();
        founder.Start(DialsOften);
        await founder.WaitUntilReadyAsync();
        Assert.True((await founder.Client.SetAsync("b", "2")).IsSuccess);
        Array.ForEach(members, member => member.Resume());
        await AssertRefusesAsync(founder);

        Array.ForEach(members, member => member.Pause());
        founder.Start();
        await AssertRefusesAsync(founder);

        Array.ForEach(members, member => member.Resume());
        founder.HasNewClusterOption = true;
        founder.Start();
        await founder.WaitForLogAsync("other_cluster");
        await founder.WaitUntilReadyAsync();
        Assert.Equal("2", (await founder.Client.GetAsync("b")).Text);
    }

    private static async Task AssertRefusesAsync(NodeUnderTest founder)
    {
        var ended = await founder.Process.WaitForEndAsync();
        Assert.Equal(2, ended.ExitCode);
        Assert.Contains("--new-cluster", ended.Errors, StringComparison.Ordinal);
    }
}
