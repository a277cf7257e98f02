using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Repairs;
using Keva.Tests;

namespace Keva.Cluster.Tests.Capacity;

/// <summary>A cache that is spread over six parts shares its nodes with a space of long-lived keys, which may be evicted, too.</summary>
/// <remarks>Leaders evict by reports, so how closely the use follows its goal is a limit on time.</remarks>
[Trait(Tier.Name, Tier.Timed)]
public sealed class SpreadCacheTests(ITestOutputHelper output)
{
    private const int Limit = 8 << 20;
    private const int ValueBytes = 4096;
    private const int Logins = 300;
    private const int Writers = 4;

    [Fact]
    public async Task A_spread_cache_evicts_down_to_its_limit_and_spares_long_lived_keys()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            output, settings: ["store.max-bytes=8MiB", "store.evict-prefixes=cache/,login/"]);
        var (node, shrunk) = (cluster.Nodes[0], cluster.Nodes[2]);
        await cluster.CreateSpacesAsync("login/");
        await node.DoAsync("spread", "cache/", "--parts", "6", "--yes");
        await node.WaitForWholeSpacesAsync();
        await WriteAsync(node, "login/", Logins, "24h");

        var writing = WriteAsync(node, "cache/", 5 * Limit / ValueBytes, "10m");
        await (TimeLimit.AreEnforced ? AssertStaysNearGoalAsync(node, writing) : Task.CompletedTask);
        await writing;

        await AssertSettlesAsync(node, Limit);
        await shrunk.StopAsync();
        shrunk.Start("store.max-bytes=6MiB");
        await shrunk.WaitUntilReadyAsync();
        await AssertSettlesAsync(shrunk, 6 << 20);
    }

    private static Task WriteAsync(NodeUnderTest node, string prefix, int count, string timeToLive) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = Writers }, async (number, _) =>
        {
            var path = $"/v1/storage/key/{prefix}{number}?ttl={timeToLive}";
            var answer = await node.Client.SendAsync(HttpMethod.Put, path, FullStoreSteps.ValueOf(ValueBytes));
            Assert.True(answer.IsSuccess, answer.ToString());
        });

    private async Task AssertStaysNearGoalAsync(NodeUnderTest node, Task writing)
    {
        var uses = new List<double>();
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                uses.Add((double)await node.MetricAsync("keva_store_used_bytes") / Limit);
                return writing.IsCompleted;
            },
            "the cache is written",
            SpaceSteps.MaxWait);

        var whenFull = uses.SkipWhile(use => use < 0.85).ToArray();
        output.WriteLine($"The use was between {whenFull.Min():p1} and {whenFull.Max():p1}.");
        Assert.All(whenFull, use => Assert.InRange(use, 0.85, 0.95));
    }

    private static async Task AssertSettlesAsync(NodeUnderTest node, long limit)
    {
        // The use means nothing until all replicas of the node have caught up, which the reads make them do.
        await node.ReadWhenServedAsync("login/0");
        await Eventually.BecomesTrueAsync(
            async () => (await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys?prefix=cache/")).IsSuccess, "all parts serve");
        await Eventually.BecomesTrueAsync(
            async () => await node.MetricAsync("keva_store_used_bytes") <= 0.9 * limit, $"{node.Name} has made room");
        var logins = await node.DoAsync("kv", "list", "login/");

        Assert.Equal(Logins, logins.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        await node.DoAsync("kv", "list", "cache/");
        Assert.InRange(await node.MetricAsync("keva_store_used_bytes"), (TimeLimit.AreEnforced ? 0.85 : 0.8) * limit, 0.95 * limit);
    }
}
