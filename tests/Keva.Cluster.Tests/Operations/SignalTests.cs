using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Operations;

/// <summary>The signals that operators and scripts send to a node.</summary>
public sealed class SignalTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public async Task A_node_ignores_SIGHUP_and_stops_gracefully_on_each_termination_signal()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        foreach (var node in cluster.Nodes)
        {
            node.Process.Send(UnixSignal.HangUp);
            await node.WaitForLogAsync("SIGHUP has no effect");
            Assert.True((await node.Client.SetAsync(node.Name, "x")).IsSuccess);
        }

        UnixSignal[] signals = [UnixSignal.Interrupt, UnixSignal.Quit, UnixSignal.Terminate];
        var ends = await Task.WhenAll(cluster.Nodes.Zip(signals).Select(pair =>
        {
            pair.First.Process.Send(pair.Second);
            return pair.First.Process.WaitForEndAsync();
        }));
        Assert.All(ends, end => Assert.Equal(0, end.ExitCode));
        Assert.All(ends, end => Assert.EndsWith("Stopped", end.Errors.TrimEnd(), StringComparison.Ordinal));
    }
}
