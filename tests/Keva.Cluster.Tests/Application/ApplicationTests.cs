using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Application;

/// <summary>Applications that have a node in their own actor system: <c>test-apps/Keva.Application</c>, three times.</summary>
public sealed class ApplicationTests(ITestOutputHelper output)
{
    // The exit code of an application that has lost contact with the majority: see docs/applications/EMBEDDING.md.
    private const int DownedExitCode = 75;

    // The smallest allowed value, to keep the tests short.
    // An application needs ten election timeouts within down-after.
    private static readonly string[] ShortTimeouts = ["cluster.down-after=5s", "raft.election-timeout=500ms"];

    private static readonly TimeSpan MoveLimit = TimeLimit.OfSeconds(25);

    [Fact]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task Three_applications_share_a_store_and_their_singleton_moves_when_its_node_dies()
    {
        await using var cluster = await ApplicationCluster.StartAsync(output, settings: []);
        Assert.True((await cluster.Nodes[0].Client.SetAsync("a", "b")).IsSuccess);
        Assert.Equal("b", (await cluster.Nodes[1].Client.GetAsync("a")).Text);
        var home = await SingletonRuns.FindAsync(cluster.Nodes);
        await Eventually.BecomesTrueAsync(
            async () => (await cluster.Nodes[2].Client.GetAsync("only-one")).Text == "is here", "the singleton has written");
        await home.KillAsync();
        var next = await SingletonRuns.FindAsync(cluster.AllBut(home), MoveLimit);
        output.WriteLine($"it moved from {home.Name} to {next.Name}");
        home.Start();
        await cluster.Nodes.WaitForActorClusterAsync();

        // After a graceful stop the singleton moves at once, and the node remains a member of the store.
        var stopped = await next.StopAsync();
        Assert.Equal(0, stopped.ExitCode);
        await SingletonRuns.FindAsync(cluster.AllBut(next));
        Assert.Equal(3, (await home.Client.ClusterAsync()).Members.Count);
        SingletonRuns.AssertNeverTwice(cluster.Nodes);
    }

    [Fact]
    public async Task An_isolated_or_paused_application_exits_and_rejoins_after_a_restart()
    {
        await using var cluster = await ApplicationCluster.StartAsync(output, ShortTimeouts, canBeCut: true);
        var cut = await SingletonRuns.FindAsync(cluster.Nodes);
        cluster.Network.Isolate(cut);
        Assert.Equal(DownedExitCode, (await cut.Process.WaitForEndAsync()).ExitCode);
        var paused = await SingletonRuns.FindAsync(cluster.AllBut(cut));
        cluster.Network.Heal();
        cut.Start();
        await cluster.Nodes.WaitForActorClusterAsync();
        SingletonRuns.AssertNeverTwice(cluster.Nodes);

        // When the paused process resumes, its singleton runs for another moment. That is unavoidable.
        paused.Pause();
        await SingletonRuns.FindAsync(cluster.AllBut(paused));
        paused.Resume();
        Assert.Equal(DownedExitCode, (await paused.Process.WaitForEndAsync()).ExitCode);
        paused.Start();
        await cluster.Nodes.WaitForActorClusterAsync();
    }
}
