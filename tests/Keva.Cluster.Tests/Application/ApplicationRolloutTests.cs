using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Application;

/// <summary>Applications that embed their nodes are replaced under new names, without an operator.</summary>
public sealed class ApplicationRolloutTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Tier.Name, Tier.Release)]
    public Task The_singleton_survives_the_replacement_of_all_applications() => ReplaceAsync(replacements: 4);

    [Fact]
    [Trait(Tier.Name, Tier.Search)]
    public Task The_singleton_survives_twelve_replacements() => ReplaceAsync(replacements: 12);

    private static Task<NodeUnderTest> FindSingletonAsync(IEnumerable<NodeUnderTest> nodes) =>
        Eventually.ResultOfAsync(() => Task.FromResult(nodes.FirstOrDefault(SingletonRuns.IsRunningOn)), "the singleton runs");

    private async Task ReplaceAsync(int replacements)
    {
        await using var cluster = await ApplicationCluster.StartAsync(output, settings: []);
        await FindSingletonAsync(cluster.Nodes);
        Assert.True((await cluster.Nodes[0].Client.SetAsync("before", "kept")).IsSuccess);
        var rollout = new Rollout(cluster);

        await rollout.ReplaceAsync(replacements);

        var home = await FindSingletonAsync(rollout.Current);
        await rollout.WaitUntilAnyNodeMayStopAsync();
        Assert.Equal("kept", (await home.Client.GetAsync("before")).Text);

        await home.KillAsync();
        var next = await FindSingletonAsync(rollout.Current.Where(node => node != home));
        Assert.True((await next.Client.SetAsync("after", "written")).IsSuccess);
        SingletonRuns.AssertNeverTwice(cluster.Nodes);
    }
}
