using System.Diagnostics;
using System.Net;
using Keva.Client;
using Keva.Extensions;
using Keva.Extensions.Caching;
using Keva.Tests.Clients;

namespace Keva.Tests.Extensions;

/// <summary>A cache whose cluster does not answer must not make an application wait.</summary>
public sealed class CacheOutageTests
{
    private readonly ManualTime clock = new();
    private bool isFrozen = true;
    private int asked;

    [Theory]
    [InlineData("get")]
    [InlineData("set")]
    [InlineData("long set")]
    [InlineData("remove")]
    public async Task A_frozen_cluster_costs_one_short_wait_and_then_nothing_until_it_answers_again(string first)
    {
        using var nodes = FrozenNodes();
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromMilliseconds(100) }, clock);

        await FailsAsync(() => first switch
        {
            "get" => cache.GetAsync("a"),
            "set" => cache.SetAsync("a", [1], new()),
            "long set" => cache.SetAsync("a", new byte[100_000], new()),
            _ => cache.RemoveAsync("a"),
        });
        var askedBefore = asked;
        var began = Stopwatch.GetTimestamp();
        for (var i = 0; i < 100; i++)
        {
            await FailsAsync(() => cache.GetAsync("a"));
            await FailsAsync(() => cache.SetAsync("a", [1], new()));
            await FailsAsync(() => cache.RemoveAsync("a"));
        }

        // If the calls waited for the cluster, each would take 100 ms.
        Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.Zero, TimeSpan.FromSeconds(10));
        Assert.Equal(askedBefore, asked);

        isFrozen = false;
        await ReturnsAsync(cache);
    }

    /// <summary>As with a full disk.</summary>
    [Fact]
    public async Task A_cluster_that_takes_no_writes_still_serves_what_the_cache_has()
    {
        var writes = 0;
        using var nodes = new StandIn((request, _) =>
        {
            if (request.Method == HttpMethod.Get)
            {
                return Task.FromResult(StandIn.Node(new ByteArrayContent([0, 1])));
            }

            Interlocked.Increment(ref writes);
            return Task.FromResult(StandIn.Refusal(HttpStatusCode.InsufficientStorage, "disk_full"));
        });
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromMilliseconds(100) }, clock);

        await FailsAsync(() => cache.SetAsync("a", [1], new()), "disk_full");
        var sentBefore = writes;
        await FailsAsync(() => cache.SetAsync("a", [1], new()), "disk_full");

        Assert.Equal(sentBefore, writes);
        Assert.Equal([1], await cache.GetAsync("a"));
    }

    [Theory]
    [InlineData("disk_full")]
    [InlineData("store_full")]
    public async Task A_cluster_without_room_still_gets_the_removals_of_the_cache(string code)
    {
        var removals = 0;
        using var nodes = new StandIn((request, _) =>
        {
            if (request.Method != HttpMethod.Delete)
            {
                return Task.FromResult(StandIn.Refusal(HttpStatusCode.InsufficientStorage, code));
            }

            Interlocked.Increment(ref removals);
            return Task.FromResult(StandIn.Json("""{"revision":1}"""));
        });
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromMilliseconds(500) }, clock);
        await FailsAsync(() => cache.SetAsync("a", [1], new()), code);

        await cache.RemoveAsync("a");

        Assert.Equal(1, removals);
    }

    [Fact]
    public async Task A_write_that_a_busy_cluster_refuses_fails_alone()
    {
        var isBusy = true;
        using var nodes = new StandIn((_, _) =>
            Task.FromResult(isBusy ? StandIn.Refusal(HttpStatusCode.TooManyRequests, "busy") : StandIn.Json("""{"revision":1}""")));
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromMilliseconds(100) }, clock);
        await FailsAsync(() => cache.SetAsync("a", [1], new()), "busy");

        isBusy = false;

        await cache.SetAsync("a", [1], new());
    }

    [Fact]
    public async Task A_long_value_that_takes_too_long_fails_alone()
    {
        using var nodes = new StandIn(async (request, cancellation) =>
        {
            if (request.Content?.Headers.ContentLength > 100_000)
            {
                clock.Advance(TimeSpan.FromMilliseconds(300));
                await Task.Delay(Timeout.Infinite, cancellation);
            }

            return StandIn.Json("""{"revision":1}""");
        });
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromSeconds(1) }, clock);

        await FailsAsync(() => cache.SetAsync("a", new byte[1_000_000], new()));

        await cache.SetAsync("b", [1], new());
        Assert.Null(await cache.GetAsync("a"));
    }

    /// <summary>As with a disk that stalls.</summary>
    [Fact]
    public async Task Reads_come_back_if_only_writes_get_no_answer()
    {
        using var nodes = new StandIn(async (request, cancellation) =>
        {
            await (request.Method == HttpMethod.Get ? Task.CompletedTask : Task.Delay(Timeout.Infinite, cancellation));
            return StandIn.Node(new ByteArrayContent([0, 1]));
        });
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromMilliseconds(100) }, clock);
        await FailsAsync(() => cache.SetAsync("a", [1], new()));

        await ReturnsAsync(cache);

        var refusal = await Assert.ThrowsAsync<KevaException>(() => cache.SetAsync("a", [1], new()));
        Assert.Contains("the request was not sent", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>As when the value is long and the network is slow.</summary>
    [Fact]
    public async Task A_read_that_takes_too_long_fails_alone_if_the_cluster_answers_others_meanwhile()
    {
        using var nodes = new StandIn(async (request, cancellation) =>
        {
            await (request.RequestUri!.AbsolutePath.EndsWith("slow", StringComparison.Ordinal)
                ? Task.Delay(Timeout.Infinite, cancellation)
                : Task.CompletedTask);
            return StandIn.Node(new ByteArrayContent([0, 1]));
        });
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromSeconds(1) }, clock);

        var slow = cache.GetAsync("slow");
        Assert.NotNull(await cache.GetAsync("a"));
        await FailsAsync(() => slow);

        Assert.NotNull(await cache.GetAsync("a"));
    }

    [Fact]
    public async Task The_applications_own_requests_keep_their_time()
    {
        using var nodes = new StandIn(async (_, cancellation) =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), cancellation);
            return StandIn.Node(new ByteArrayContent([0, 1]));
        });
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromMilliseconds(1) }, clock);

        await FailsAsync(() => cache.GetAsync("a"));

        Assert.NotNull(await keva.GetAsync("a"));
    }

    [Fact]
    public async Task The_search_for_the_end_of_an_outage_is_not_in_the_trace_of_the_call_that_failed()
    {
        using var nodes = FrozenNodes();
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromMilliseconds(100) }, clock);
        using var mine = new RecordedTrace();
        await FailsAsync(() => cache.GetAsync("a"));
        mine.End();

        isFrozen = false;
        await ReturnsAsync(cache);

        Assert.Single(mine.Spans);
    }

    private StandIn FrozenNodes() => new(async (_, cancellation) =>
    {
        Interlocked.Increment(ref asked);
        await (isFrozen ? Task.Delay(Timeout.Infinite, cancellation) : Task.CompletedTask);
        return StandIn.Node(new ByteArrayContent([0, 1]));
    });

    private async Task ReturnsAsync(KevaCache cache)
    {
        var deadline = Stopwatch.StartNew();
        while (deadline.Elapsed < TimeSpan.FromSeconds(20))
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            try
            {
                Assert.NotNull(await cache.GetAsync("a"));
                return;
            }
            catch (KevaException)
            {
                await Task.Yield();
            }
        }

        Assert.Fail("The cache does not come back.");
    }

    private static async Task FailsAsync(Func<Task> call, string code = KevaException.NoAnswer) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<KevaException>(call)).Code);
}
