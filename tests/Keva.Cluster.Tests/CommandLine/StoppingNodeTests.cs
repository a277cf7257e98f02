using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Verification;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>A script names several nodes, and the first one stops while a command begins.</summary>
public sealed class StoppingNodeTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task The_lock_command_fails_over_no_matter_when_its_first_node_stops()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        var stopping = new Answer(
            System.Net.HttpStatusCode.ServiceUnavailable,
            """{"error":"This node is stopping.","code":"stopping"}"""u8.ToArray(),
            new Dictionary<string, string> { ["Keva-Node"] = node.Name, ["Content-Type"] = "application/json" });
        for (var answers = 0; answers <= 5; answers++)
        {
            var left = answers;
            await using var first = new TamperingProxy(
                node, (_, forward) => Interlocked.Decrement(ref left) >= 0 ? forward() : Task.FromResult(stopping));

            var result = await KevaProcess.RunAsync(["lock", $"lock{answers}", "--address", $"{first.Url},{node.Url}", "--", "true"]);

            Assert.True(result.ExitCode == 0, $"after {answers} answers: {result.Errors}");
        }
    }
}
