using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Sharing;

public sealed class RefusalCountTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_write_that_a_quota_refuses_counts_once_through_any_node_and_with_several_addresses()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ["store.quotas=full/=1KiB"]);
        string[] addresses = [.. cluster.Nodes.Select(node => node.Url), string.Join(',', cluster.Nodes.Select(node => node.Url))];

        foreach (var address in addresses)
        {
            var refused = await KevaProcess.RunAsync("kv", "set", "full/large", new string('x', 2000), "--address", address);
            Assert.Contains("'full/'", refused.Errors, StringComparison.Ordinal);
        }

        var usage = (await cluster.Nodes[0].Client.SendAsync(HttpMethod.Get, "/v1/usage")).Json;
        Assert.Equal(addresses.Length, usage.GetProperty("callers").EnumerateArray().Sum(RefusalsOf));

        static long RefusalsOf(JsonElement caller) => caller.GetProperty("refusals").GetInt64();
    }
}
