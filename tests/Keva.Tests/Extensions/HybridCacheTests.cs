using Keva.Tests.Queues;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using ZiggyCreatures.Caching.Fusion;

namespace Keva.Tests.Extensions;

/// <summary>Two instances with the manual's first setup of a <see cref="HybridCache"/>.</summary>
public sealed class HybridCacheTests(InProcessNode shared) : IClassFixture<InProcessNode>
{
    private static readonly HybridCacheEntryOptions ForAnHour = new() { Expiration = TimeSpan.FromHours(1) };

    [Fact]
    public async Task The_removal_of_a_tag_reaches_an_instance_that_has_read_the_tag_before()
    {
        await using var one = CreateInstance();
        await using var other = CreateInstance();
        Assert.Equal("old", await ReadAsync(one, fresh: "old"));
        Assert.Equal("old", await ReadAsync(other, fresh: "unused"));

        await one.GetRequiredService<HybridCache>().RemoveByTagAsync("forecasts");

        await InProcessNode.UntilAsync(async () => await ReadAsync(other, fresh: "new") == "new");
    }

    [Fact]
    public async Task A_tuple_reaches_another_instance_whole()
    {
        await using var one = CreateInstance();
        await using var other = CreateInstance();

        await one.GetRequiredService<HybridCache>().SetAsync("tuple", ("Oslo", 17), ForAnHour);

        var read = await other.GetRequiredService<HybridCache>().GetOrCreateAsync("tuple", _ => ValueTask.FromResult(("missing", 0)));
        Assert.Equal(("Oslo", 17), read);
    }

    private static ValueTask<string> ReadAsync(ServiceProvider instance, string fresh) =>
        instance.GetRequiredService<HybridCache>().GetOrCreateAsync("Oslo", _ => ValueTask.FromResult(fresh), ForAnHour, ["forecasts"]);

    private ServiceProvider CreateInstance()
    {
        var services = new ServiceCollection();
        services.AddKevaClient(shared.Node.Address).AddKevaCache(cache => cache.Timeout = TimeSpan.FromMinutes(1));
        services.AddFusionCache()
            .WithSystemTextJsonSerializer(new() { IncludeFields = true })
            .WithRegisteredDistributedCache()
            .WithKevaBackplane()
            .AsHybridCache();
        return services.BuildServiceProvider();
    }
}
