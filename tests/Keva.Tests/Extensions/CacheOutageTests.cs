using System.Diagnostics;
using System.Net;
using Keva.Client;
using Keva.Extensions;
using Keva.Extensions.Caching;
using Keva.Tests.Client;

namespace Keva.Tests.Extensions;

/// <summary>A cache whose cluster does not answer must not make an application wait.</summary>
public sealed class CacheOutageTests
{
    private const string LaterKey = "later-key";

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);

    private readonly ManualTime clock = new();

    // For tests that need an answer within the timeout. On a busy machine, even a fake node may miss a timeout in real time.
    private readonly ManualTime clientClock = new();
    private bool isFrozen = true;

    // Only this key counts, because an attempt of a call that has timed out may still reach the node afterwards.
    private int requestsForLaterKey;

    [Theory]
    [InlineData("get")]
    [InlineData("set")]
    [InlineData("long set")]
    [InlineData("remove")]
    public async Task After_one_timeout_cache_calls_fail_fast_until_the_cluster_answers_again(string first)
    {
        using var nodes = FrozenNodes();
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromMilliseconds(100) }, clock);

        await FailsAsync(() => first switch
        {
            "get" => cache.GetAsync("a"),
            "set" => cache.SetAsync("a", [1], new()),
            "long set" => cache.SetAsync("a", new byte[100_000], new()),
            _ => cache.RemoveAsync("removed"),
        });
        var began = Stopwatch.GetTimestamp();
        for (var i = 0; i < 100; i++)
        {
            await FailsAsync(() => cache.GetAsync(LaterKey));
            await FailsAsync(() => cache.SetAsync(LaterKey, [1], new()));
            await FailsAsync(() => cache.RemoveAsync(LaterKey + "-removed"));
        }

        // If the calls waited for the cluster, each would take 100 ms.
        Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.Zero, TimeSpan.FromSeconds(10));
        Assert.Equal(0, requestsForLaterKey);

        isFrozen = false;
        await WaitForRecoveryAsync(cache, LaterKey);
        Assert.NotEqual(0, requestsForLaterKey);
    }

    /// <summary>This happens with a full disk.</summary>
    [Fact]
    public async Task Cache_reads_succeed_while_the_cluster_refuses_writes()
    {
        var writes = 0;
        using var nodes = new FakeNodeHandler((request, _) =>
        {
            if (request.Method == HttpMethod.Get)
            {
                return Task.FromResult(FakeNodeHandler.Node(new ByteArrayContent([0, 1])));
            }

            Interlocked.Increment(ref writes);
            return Task.FromResult(FakeNodeHandler.Refusal(HttpStatusCode.InsufficientStorage, "disk_full"));
        });
        await using var keva = nodes.CreateClient(clock: clientClock);
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = CallTimeout }, clock);

        await FailsByTimeoutAsync(() => cache.SetAsync("a", [1], new()), "disk_full");
        var sentBefore = writes;
        await FailsAsync(() => cache.SetAsync("a", [1], new()), "disk_full");

        Assert.Equal(sentBefore, writes);
        Assert.Equal([1], await cache.GetAsync("a"));
    }

    [Theory]
    [InlineData("disk_full")]
    [InlineData("store_full")]
    public async Task Cache_removals_are_still_sent_to_a_full_cluster(string code)
    {
        var removals = 0;
        using var nodes = new FakeNodeHandler((request, _) =>
        {
            if (request.Method != HttpMethod.Delete)
            {
                return Task.FromResult(FakeNodeHandler.Refusal(HttpStatusCode.InsufficientStorage, code));
            }

            Interlocked.Increment(ref removals);
            return Task.FromResult(FakeNodeHandler.Json("""{"revision":1}"""));
        });
        await using var keva = nodes.CreateClient(clock: clientClock);
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = CallTimeout }, clock);
        await FailsByTimeoutAsync(() => cache.SetAsync("a", [1], new()), code);

        await cache.RemoveAsync("a");

        Assert.Equal(1, removals);
    }

    [Fact]
    public async Task A_write_refused_as_busy_does_not_block_later_writes()
    {
        var isBusy = true;
        using var nodes = new FakeNodeHandler((_, _) =>
            Task.FromResult(
                isBusy ? FakeNodeHandler.Refusal(HttpStatusCode.TooManyRequests, "busy") : FakeNodeHandler.Json("""{"revision":1}""")));
        await using var keva = nodes.CreateClient(clock: clientClock);
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = CallTimeout }, clock);
        await FailsByTimeoutAsync(() => cache.SetAsync("a", [1], new()), "busy");

        isBusy = false;

        await cache.SetAsync("a", [1], new());
    }

    [Fact]
    public async Task A_timeout_of_a_large_write_does_not_block_later_calls()
    {
        using var nodes = new FakeNodeHandler(async (request, cancellation) =>
        {
            if (request.Content?.Headers.ContentLength > 100_000)
            {
                clock.Advance(TimeSpan.FromMilliseconds(300));
                await Task.Delay(Timeout.Infinite, cancellation);
            }

            return FakeNodeHandler.Json("""{"revision":1}""");
        });
        await using var keva = nodes.CreateClient(clock: clientClock);
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = CallTimeout }, clock);

        await FailsByTimeoutAsync(() => cache.SetAsync("a", new byte[1_000_000], new()));

        await cache.SetAsync("b", [1], new());
        Assert.Null(await cache.GetAsync("a"));
    }

    /// <summary>This happens with a disk that stalls.</summary>
    [Fact]
    public async Task Cache_reads_resume_if_only_writes_time_out()
    {
        using var nodes = new FakeNodeHandler(async (request, cancellation) =>
        {
            await (request.Method == HttpMethod.Get ? Task.CompletedTask : Task.Delay(Timeout.Infinite, cancellation));
            return FakeNodeHandler.Node(new ByteArrayContent([0, 1]));
        });
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromMilliseconds(100) }, clock);
        await FailsAsync(() => cache.SetAsync("a", [1], new()));

        await WaitForRecoveryAsync(cache);

        var refusal = await Assert.ThrowsAsync<KevaException>(() => cache.SetAsync("a", [1], new()));
        Assert.Contains("the request was not sent", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>This happens when the value is long and the network is slow.</summary>
    [Fact]
    public async Task A_read_timeout_does_not_block_later_reads_if_other_reads_succeeded_meanwhile()
    {
        using var nodes = new FakeNodeHandler(async (request, cancellation) =>
        {
            await (request.RequestUri!.AbsolutePath.EndsWith("slow", StringComparison.Ordinal)
                ? Task.Delay(Timeout.Infinite, cancellation)
                : Task.CompletedTask);
            return FakeNodeHandler.Node(new ByteArrayContent([0, 1]));
        });
        await using var keva = nodes.CreateClient(clock: clientClock);
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = CallTimeout }, clock);

        var slow = cache.GetAsync("slow");
        Assert.NotNull(await cache.GetAsync("a"));
        await FailsByTimeoutAsync(() => slow);

        Assert.NotNull(await cache.GetAsync("a"));
    }

    [Fact]
    public async Task The_cache_timeout_does_not_apply_to_other_calls_of_the_client()
    {
        using var nodes = new FakeNodeHandler(async (_, cancellation) =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), cancellation);
            return FakeNodeHandler.Node(new ByteArrayContent([0, 1]));
        });
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromMilliseconds(1) }, clock);

        await FailsAsync(() => cache.GetAsync("a"));

        Assert.NotNull(await keva.GetAsync("a"));
    }

    [Fact]
    public async Task Outage_probes_are_not_in_the_trace_of_the_failed_call()
    {
        using var nodes = FrozenNodes();
        await using var keva = nodes.CreateClient();
        var cache = new KevaCache(keva, new KevaCacheOptions { Timeout = TimeSpan.FromMilliseconds(100) }, clock);
        using var mine = new RecordedTrace();
        await FailsAsync(() => cache.GetAsync("a"));
        mine.End();

        isFrozen = false;
        await WaitForRecoveryAsync(cache);

        Assert.Single(mine.Spans);
    }

    private FakeNodeHandler FrozenNodes() => new(async (request, cancellation) =>
    {
        var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellation);
        if ($"{request.RequestUri} {body}".Contains(LaterKey, StringComparison.Ordinal))
        {
            Interlocked.Increment(ref requestsForLaterKey);
        }

        await (isFrozen ? Task.Delay(Timeout.Infinite, cancellation) : Task.CompletedTask);
        return FakeNodeHandler.Node(new ByteArrayContent([0, 1]));
    });

    private async Task WaitForRecoveryAsync(KevaCache cache, string key = "a")
    {
        var deadline = Stopwatch.StartNew();
        while (deadline.Elapsed < TimeSpan.FromSeconds(20))
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            try
            {
                Assert.NotNull(await cache.GetAsync(key));
                return;
            }
            catch (KevaException)
            {
                await Task.Yield();
            }
        }

        Assert.Fail("The cache does not come back.");
    }

    // A cancelled attempt ends on another thread. If the clock still moved then, that thread could set a timer that never fires.
    private Task FailsByTimeoutAsync(Func<Task> call, string code = KevaException.NoAnswer)
    {
        var failing = FailsAsync(call, code);
        clientClock.Jump(CallTimeout);
        return failing.WaitAsync(TimeSpan.FromSeconds(30));
    }

    private static async Task FailsAsync(Func<Task> call, string code = KevaException.NoAnswer) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<KevaException>(call)).Code);
}
