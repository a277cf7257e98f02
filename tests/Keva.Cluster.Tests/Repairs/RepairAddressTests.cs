using Keva.Cluster.Tests.CommandLine;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Repairs;

public sealed class RepairAddressTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task A_repair_of_a_directory_names_the_address_that_it_asks_unless_the_user_has_typed_it()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await node.StopAsync();
        var runner = new ExampleRunner(cluster);
        var repair = $"keva cluster repair --working-directory '{node.DataDirectory}'";

        var implied = await runner.RunAsync(repair);
        var typed = await runner.RunAsync($"{repair} --address {node.Url}");

        Assert.Contains($"{node.Url}/ (from KEVA_ADDRESS)", implied.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain(node.Url, typed.Errors, StringComparison.Ordinal);
        Assert.Equal(typed.ExitCode, implied.ExitCode);
    }
}
