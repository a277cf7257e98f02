using Keva.Cluster.Tests.Harness;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using ZiggyCreatures.Caching.Fusion;

namespace Keva.Cluster.Tests.Extensions;

public sealed class BackplaneTests(ITestOutputHelper output)
{
    private static readonly FusionCacheEntryOptions Reliably = new(TimeSpan.FromHours(1))
    {
        AllowBackgroundBackplaneOperations = false,
        ReThrowDistributedCacheExceptions = true,
    };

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
            await AwaitSubscriptionAsync(writer, reader);
            SetLocally(reader, "kept");
            SetLocally(reader, "removed");
            await writer.RemoveAsync("removed");
            await Eventually.BecomesTrueAsync(() => !Has(reader, "removed"), "the removal has arrived");
            Assert.True(Has(reader, "kept"));
        }
    }

    [Fact]
    public async Task An_instance_that_has_missed_messages_keeps_the_shared_entries_and_heeds_a_missed_clearing()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        await using var one = CreateInstance(cluster);
        await using var other = CreateInstance(cluster);
        var (writer, reader) = (one.GetRequiredService<IFusionCache>(), other.GetRequiredService<IFusionCache>());
        var silently = Reliably.Duplicate().SetSkipBackplaneNotifications(true);
        await writer.SetAsync("price", "old", Reliably);
        Assert.Equal("old", await reader.GetOrDefaultAsync<string>("price", options: Reliably));

        await writer.SetAsync("price", "new", silently);
        await cluster.Nodes[0].Client.SendAsync(HttpMethod.Delete, "/v1/storage/keys?prefix=backplane/");
        await Eventually.BecomesTrueAsync(
            () => reader.GetOrDefault<string>("price", options: Reliably) == "new", "the reader takes the shared entry");

        await writer.ClearAsync(allowFailSafe: false, silently);
        await writer.RemoveAsync("other", Reliably);
        await cluster.Nodes[0].Client.SendAsync(HttpMethod.Delete, "/v1/storage/keys?prefix=backplane/");
        await Eventually.BecomesTrueAsync(() => !Has(reader, "price"), "the reader heeds the clearing");
    }

    /// <summary>An instance expires its entries in several passes. It takes the next message only after the last pass.</summary>
    private static async Task AwaitSubscriptionAsync(IFusionCache writer, IFusionCache reader)
    {
        var key = Guid.NewGuid().ToString();
        var received = new TaskCompletionSource();
        reader.Events.Backplane.MessageReceived += (_, arrival) => _ = arrival.Message.CacheKey == key && received.TrySetResult();
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await writer.RemoveAsync(key);
                return received.Task.IsCompleted;
            },
            "the reader takes messages");
    }

    private static bool Has(IFusionCache cache, string key) => cache.TryGet<string>(key).HasValue;

    private static void SetLocally(IFusionCache cache, string key) => cache.Set(
        key,
        "old",
        new FusionCacheEntryOptions(TimeSpan.FromHours(1)) { SkipBackplaneNotifications = true, SkipDistributedCacheWrite = true });

    private static ServiceProvider CreateInstance(ClusterUnderTest cluster)
    {
        var services = new ServiceCollection();
        services.AddKevaClient(ClientSide.AddressesOf(cluster.Nodes)).AddKevaCache(cache => cache.Timeout = TimeSpan.FromSeconds(5));
        services.AddFusionCache().WithSystemTextJsonSerializer().WithRegisteredDistributedCache().WithKevaBackplane().AsHybridCache();
        return services.BuildServiceProvider();
    }
}
