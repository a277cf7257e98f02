using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Operations;

/// <summary><c>keva cluster await-stop</c>. A permit lasts a minute, so this test cannot share its cluster.</summary>
public sealed class AwaitStopTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_permit_is_for_the_node_that_will_stop_and_a_shutdown_needs_all_nodes()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        await cluster.Nodes[0].WaitUntilMembersServeAsync();
        var all = string.Join(',', cluster.Nodes.Select(node => node.Url));
        var last = cluster.Nodes[2];

        var ambiguous = await AwaitStopAsync("--address", all);
        Assert.Equal(2, ambiguous.ExitCode);
        Assert.Contains("--working-directory", ambiguous.Errors, StringComparison.Ordinal);

        var mistaken = await AwaitStopAsync("--address", cluster.Nodes[0].Url, "--working-directory", last.DataDirectory);
        Assert.Equal(2, mistaken.ExitCode);
        Assert.Contains("belongs to host3", mistaken.Errors, StringComparison.Ordinal);

        var missing = await AwaitStopAsync("--address", last.Url, "--working-directory", last.DataDirectory + "-missing");
        Assert.Equal(2, missing.ExitCode);
        Assert.Contains("-missing does not exist", missing.Errors, StringComparison.Ordinal);

        var granted = await AwaitStopAsync("--address", all, "--working-directory", last.DataDirectory);
        Assert.Contains("can spare host3", granted.Output, StringComparison.Ordinal);

        var shutdowns = await Task.WhenAll(cluster.Nodes.Select(node => AwaitStopAsync("--address", node.Url, "--shutdown")));
        Assert.All(shutdowns, result => Assert.Equal(0, result.ExitCode));
    }

    private static Task<ProgramResult> AwaitStopAsync(params string[] options) =>
        KevaProcess.RunAsync(["cluster", "await-stop", .. options]);
}
