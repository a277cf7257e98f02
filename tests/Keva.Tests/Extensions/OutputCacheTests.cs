using Keva.Client;
using Keva.Testing;
using Keva.Tests.Client;
using Keva.Tests.Queues;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Tests.Extensions;

public sealed class OutputCacheTests(InProcessNode shared) : IClassFixture<InProcessNode>, IDisposable
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly KevaClient keva = shared.Node.Client;
    private readonly string prefix = $"{Guid.NewGuid():N}/";
    private readonly List<ServiceProvider> instances = [];

    public void Dispose() => instances.ForEach(instance => instance.Dispose());

    [Fact]
    public async Task After_an_eviction_no_instance_serves_an_older_page_of_that_tag()
    {
        var (one, other) = (CreateStore(), CreateStore());
        await one.SetAsync("untouched", [0], ["news and more"], Hour, default);

        for (byte round = 1; round <= 20; round++)
        {
            string[] pages = [.. Enumerable.Range(0, 8).Select(number => $"GET\u001e/page/{number}")];
            await Task.WhenAll(pages.Select(page => one.SetAsync(page, [round], ["all", "news", "news"], Hour, default).AsTask()));
            Assert.All(await ReadAllAsync(other, pages), page => Assert.Equal(round, Assert.Single(page!)));

            await (round % 2 == 0 ? one : other).EvictByTagAsync("news", default);

            // A new page of the tag must not bring the old pages back.
            await other.SetAsync("new", [round], ["news"], Hour, default);
            Assert.All([.. await ReadAllAsync(one, pages), .. await ReadAllAsync(other, pages)], Assert.Null);
        }

        Assert.Equal([0], await other.GetAsync("untouched", default));
    }

    [Fact]
    public async Task A_tag_outlives_its_longest_page_and_no_key_stays_for_ever()
    {
        var store = CreateStore();

        foreach (var hours in new[] { 1, 10, 2 })
        {
            await store.SetAsync($"page{hours}", [1], ["tag"], hours * Hour, default);
        }

        var keys = (await keva.ListPageAsync(new KevaRange { Prefix = prefix })).Keys;
        Assert.All(keys, key => Assert.NotNull(key.TimeToLive));
        Assert.InRange(keys.Single(key => key.Key == prefix + "tags/tag").TimeToLive!.Value, 10 * Hour, 21 * Hour);
        Assert.NotNull(await store.GetAsync("page1", default));

        await keva.DeleteAsync(prefix + "tags/tag");
        Assert.Null(await store.GetAsync("page1", default));
    }

    [Fact]
    public async Task Any_name_works_and_a_page_that_is_too_large_or_damaged_is_a_miss()
    {
        var store = CreateStore();
        var name = new string('n', 10_000) + "\0";
        await store.SetAsync(name, [1], [name, ""], TimeSpan.MaxValue, default);
        await store.SetAsync("large", new byte[2 << 20], null, Hour, default);
        await store.SetAsync("damaged", [], ["tag"], Hour, default);
        var (key, whole, _) = (await keva.ListAsync(prefix + "pages/").MaxByAsync(page => page.Revision))!;

        Assert.Equal([1], await store.GetAsync(name, default));
        Assert.Null(await store.GetAsync("large", default));
        for (var length = 0; length < whole.Length; length++)
        {
            await keva.SetAsync(key, whole[..length]);
            Assert.Null(await store.GetAsync("damaged", default));
        }
    }

    [Fact]
    public async Task A_page_that_is_too_large_with_its_tags_is_not_sent()
    {
        var store = CreateStore();

        await store.SetAsync("tagged", new byte[(1 << 20) - 2], ["tag"], Hour, default);
        await store.SetAsync("largest", new byte[(1 << 20) - 2], null, Hour, default);

        Assert.Single(await keva.ListAsync(prefix).ToListAsync());
        Assert.NotNull(await store.GetAsync("largest", default));
    }

    [Fact]
    public async Task The_key_of_a_page_hides_its_query()
    {
        await CreateStore().SetAsync("/news?api_key=secret", [1], null, Hour, default);

        Assert.DoesNotContain("secret", (await keva.ListAsync(prefix).SingleAsync()).Key, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, 4 << 20)]
    [InlineData(2_000_000L, 2_000_000)]
    public async Task All_instances_together_keep_to_the_size_limit_and_to_a_quarter_of_the_store(long? sizeLimit, int expected)
    {
        await using var node = await KevaTestNode.StartAsync(["store.max-bytes=16MiB"]);
        IOutputCacheStore[] stores = [CreateStore(node, sizeLimit), CreateStore(node, sizeLimit), CreateStore(node, sizeLimit)];

        for (var query = 0; query < 250; query++)
        {
            await stores[query % stores.Length].SetAsync($"/news?{query}", new byte[70_000], null, Hour, default);
        }

        var pages = (await node.Client.ListPageAsync(new KevaRange { Prefix = prefix })).Keys;
        Assert.InRange(pages.Sum(page => page.Size), 0.9 * expected, 1.25 * expected);
        Assert.NotNull(await stores[1].GetAsync("/news?0", default));
    }

    [Fact]
    public async Task A_page_that_is_replaced_again_and_again_counts_once()
    {
        var store = CreateStore(sizeLimit: 10_000);

        for (var length = 1000; length < 1020; length++)
        {
            await store.SetAsync("page", new byte[length], ["tag"], Hour, default);
            Assert.Equal(length, (await store.GetAsync("page", default))?.Length);
        }
    }

    [Fact]
    public async Task In_an_outage_pages_are_misses_and_an_eviction_throws()
    {
        using var nodes = new FakeNodeHandler((_, _) => throw new HttpRequestException("refused"));
        await using var services = new ServiceCollection().AddLogging()
            .AddKevaClient(client => (client.Handler, client.Timeout) = (nodes, TimeSpan.FromMilliseconds(100)))
            .AddKevaOutputCache(cache => cache.Timeout = TimeSpan.FromMilliseconds(100))
            .BuildServiceProvider();
        var store = services.GetRequiredService<IOutputCacheStore>();

        Assert.Null(await store.GetAsync("page", default));
        Assert.True(store.SetAsync("page", [1], ["tag"], Hour, default).AsTask().IsCompletedSuccessfully, "only the first call waits");
        await Assert.ThrowsAsync<KevaException>(() => store.EvictByTagAsync("tag", default).AsTask());
    }

    private static Task<byte[]?[]> ReadAllAsync(IOutputCacheStore store, string[] pages) =>
        Task.WhenAll(pages.Select(page => store.GetAsync(page, default).AsTask()));

    private IOutputCacheStore CreateStore(KevaTestNode? node = null, long? sizeLimit = null)
    {
        instances.Add(new ServiceCollection().AddLogging().AddKevaClient((node ?? shared.Node).Address)
            .AddOutputCache(cache => cache.SizeLimit = sizeLimit ?? cache.SizeLimit)
            .AddKevaOutputCache(cache => (cache.KeyPrefix, cache.Timeout) = (prefix, TimeSpan.FromMinutes(1)))
            .BuildServiceProvider());
        return instances[^1].GetRequiredService<IOutputCacheStore>();
    }
}
