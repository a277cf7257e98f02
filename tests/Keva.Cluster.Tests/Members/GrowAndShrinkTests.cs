using System.Diagnostics;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Harness.History;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Members;

/// <summary>Members that come and go while clients work.</summary>
public sealed class GrowAndShrinkTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Growing_to_five_nodes_and_shrinking_to_three_loses_no_write_and_needs_at_most_one_retry()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var founders = cluster.Nodes;
        NodeUnderTest[] joiners = [cluster.Add("new1", founders[0]), cluster.Add("new2", founders[1])];

        // Only an error should count as a failure here. On a busy machine, a correct answer can take a second.
        await using var clients = new RecordedClients(cluster.Nodes, timeout: Eventually.Deadline, writeTo: founders);
        await clients.WaitForMoreAsync(100);

        foreach (var joiner in joiners)
        {
            joiner.Start();
        }

        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 5);
        await cluster.WaitUntilReadyAsync();
        clients.Use(cluster.Nodes);
        await clients.WaitForMoreAsync(100);
        output.WriteLine($"grown; {clients.MaxFailuresInARow} failures in a row");

        // The leader of the five nodes leaves, and then its successor.
        for (var left = 5; left > 3; left--)
        {
            var leader = await cluster.LeaderAsync();
            var moment = Stopwatch.GetTimestamp();
            var leave = await leader.OperateAsync("cluster", "leave");
            Assert.True(leave.ExitCode == 0, leave.Errors);
            var rest = cluster.Running.Where(node => node != leader).ToArray();
            clients.Use(rest);
            Assert.Equal(0, (await leader.Process.WaitForEndAsync()).ExitCode);
            await rest.WaitForMembersAsync(rest, voters: left - 1);
            await clients.WaitForMoreAsync(100);
            var gap = clients.LongestGapSince(moment);
            output.WriteLine(
                $"{leader.Name} left; {clients.MaxFailuresInARow} failures in a row; "
                + $"writes stood still for {gap.TotalMilliseconds:f0} ms");
        }

        await clients.StopAsync();
        await clients.WaitForConvergenceAsync();
        clients.History.AssertStrictlySerializable();
        output.WriteLine(clients.History.ToString());
        Assert.True(clients.MaxFailuresInARow <= 1, $"Requests of one client failed in a row: {clients.RepeatedFailures}");
    }
}
