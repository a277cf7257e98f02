using Keva.Cluster.Tests.Harness;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Xunit.Abstractions;
using ZiggyCreatures.Caching.Fusion;

namespace Keva.Cluster.Tests.Extensions;

public sealed class BackplaneTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Removals_reach_another_instance_while_the_keys_are_spread_and_a_node_dies()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        await using var one = CreateInstance(cluster);
        await using var other = CreateInstance(cluster);
        var (writer, reader) = (one.GetRequiredService<HybridCache>(), other.GetRequiredService<IFusionCache>());
        var keys = Enumerable.Range(0, 20).Select(i => $"price/{i}").ToList();
        Func<Task>[] disturbances = [() => Task.CompletedTask, () => cluster.Nodes[0].SpreadAsync(parts: 3), cluster.Nodes[0].KillAsync];
        foreach (var disturb in disturbances)
        {
            keys.ForEach(key => SetLocally(reader, key));

            await disturb();
            await Task.WhenAll(keys.Select(key => writer.RemoveAsync(key).AsTask()));

            await Eventually.BecomesTrueAsync(() => !keys.Exists(key => Has(reader, key)), "the other instance has dropped its copies");
        }
    }

    [Fact]
    public async Task An_instance_that_misses_a_message_expires_its_entries_and_gets_the_next_message()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        await using var one = CreateInstance(cluster);
        await using var other = CreateInstance(cluster);
        var (writer, reader) = (one.GetRequiredService<IFusionCache>(), other.GetRequiredService<IFusionCache>());
        await RemoveOneOfTwoAsync();
        var channel = (await cluster.Nodes[0].DoAsync("kv", "list", "backplane/")).Trim();

        await cluster.Nodes[0].Client.SetAsync(channel, "unreadable");

        await Eventually.BecomesTrueAsync(() => !Has(reader, "kept"), "all entries have expired");
        await RemoveOneOfTwoAsync();

        async Task RemoveOneOfTwoAsync()
        {
            SetLocally(reader, "kept");
            SetLocally(reader, "removed");
            await writer.RemoveAsync("removed");
            await Eventually.BecomesTrueAsync(() => !Has(reader, "removed"), "the removal has arrived");
            Assert.True(Has(reader, "kept"));
        }
    }

    private static bool Has(IFusionCache cache, string key) => cache.TryGet<string>(key).HasValue;

    private static void SetLocally(IFusionCache cache, string key) => cache.Set(
        key,
        "old",
        new FusionCacheEntryOptions(TimeSpan.FromHours(1)) { SkipBackplaneNotifications = true, SkipDistributedCacheWrite = true });

    private static ServiceProvider CreateInstance(ClusterUnderTest cluster)
    {
        var services = new ServiceCollection();
        services.AddKevaClient(string.Join(',', cluster.Nodes.Select(node => node.Url))).AddKevaCache();
        services.AddFusionCache().WithSystemTextJsonSerializer().WithRegisteredDistributedCache().WithKevaBackplane().AsHybridCache();
        return services.BuildServiceProvider();
    }
}
