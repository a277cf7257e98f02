using System.Net;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Node.Gateway;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Client;

public sealed class KevaClientTests : IAsyncLifetime
{
    private TestGateway gateway = null!;
    private KevaClient keva = null!;

    public async ValueTask InitializeAsync()
    {
        gateway = await TestGateway.StartAsync();
        keva = new KevaClient(gateway.Client.BaseAddress!.ToString());
    }

    public async ValueTask DisposeAsync()
    {
        await keva.DisposeAsync();
        await gateway.DisposeAsync();
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a/../b//c")]
    [InlineData("..")]
    [InlineData("a b+c%2Fd?e#f&g=h\"'\\")]
    [InlineData("ключ 🔑\n")]
    public async Task Keys_with_special_characters_survive_a_round_trip(string key)
    {
        var revision = await keva.SetAsync(key, "text");

        Assert.Equal("text"u8.ToArray(), gateway.Service[key]);
        Assert.Equal((key, "text", revision), await keva.GetAsync(key) is { } entry ? (entry.Key, entry.Text, entry.Revision) : default);
        Assert.Equal([key], (await keva.ListPageAsync(new KevaRange { Prefix = key })).Keys.Select(listed => listed.Key));
        Assert.Equal("text", (await keva.TransactAsync(new KevaTransaction { Then = [KevaCommand.Get(key)] })).Results[0]?.Text);
        Assert.True(await keva.DeleteAsync(key));
    }

    [Fact]
    public async Task Connections_are_renewed_without_cutting_a_watch_or_failing_a_request()
    {
        const int Writes = 100;
        var connections = ClientSettings.Resolve(new KevaClientOptions()).CreateHandler();
        Assert.InRange(connections.PooledConnectionLifetime, TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(5));
        connections.PooledConnectionLifetime = TimeSpan.FromMilliseconds(1);
        using var handler = new WatchCounter(connections);
        await using var client = new KevaClient(
            new KevaClientOptions { Addresses = gateway.Client.BaseAddress!.ToString(), Handler = handler });
        await using var changes = client.WatchAsync("a", since: 0).GetAsyncEnumerator();

        for (var i = 1; i <= Writes; i++)
        {
            // A write that took effect twice would make two events. Revisions cannot show that, because they may have gaps.
            var revision = await client.SetAsync("a", $"write {i}");
            Assert.True(await changes.MoveNextAsync());
            Assert.Equal(($"write {i}", revision), (changes.Current.Text, changes.Current.Revision));
        }

        Assert.Equal(1, handler.Watches);
    }

    [Fact]
    public async Task Every_request_of_a_lock_waiter_asks_to_keep_its_queue_position()
    {
        var places = new List<string>();
        using var nodes = new FakeNodeHandler((request, _) =>
        {
            if (!request.RequestUri!.AbsolutePath.StartsWith("/v1/locks/", StringComparison.Ordinal))
            {
                return Task.FromResult(FakeNodeHandler.Json("""{"id":"0123456789abcdef0123456789abcdef"}"""));
            }

            places.Add(request.Headers.GetValues("Keva-Lock-Place").Single());
            var answer = FakeNodeHandler.Json(
                places.Count < 3 ? """{"error":"Another session holds the lock.","code":"locked"}""" : """{"fence":7}""");
            answer.StatusCode = places.Count < 3 ? HttpStatusCode.Conflict : HttpStatusCode.OK;
            return Task.FromResult(answer);
        });
        await using var client = nodes.CreateClient();

        await using var taken = await client.TryAcquireLockAsync("a", new KevaLockOptions { Wait = null });

        Assert.Equal(7, taken?.Fence);
        Assert.Equal(["keep", "keep", "keep"], places);
    }

    [Fact]
    public async Task An_invalid_key_or_malformed_text_is_refused_before_sending()
    {
        foreach (var key in new[] { "", "a\0b", "half a character: \ud800" })
        {
            await Assert.ThrowsAnyAsync<ArgumentException>(() => keva.GetAsync(key));
            await Assert.ThrowsAnyAsync<ArgumentException>(() => keva.SetAsync(key, "v"));
        }

        await Assert.ThrowsAnyAsync<ArgumentException>(() => keva.SetAsync("a", "\ud800"));
        Assert.Equal(0, gateway.Service.Calls);
    }

    [Fact]
    public async Task A_failed_condition_returns_a_result_and_a_refused_request_throws()
    {
        var first = await keva.SetAsync("a", "1");

        Assert.Null(await keva.GetAsync("b"));
        Assert.Null(await keva.TrySetAsync("a", "2", ifRevision: 0));
        Assert.Equal(first + 1, await keva.TrySetAsync("a", "2", first));
        Assert.False(await keva.TryDeleteAsync("a", first));
        Assert.False(await keva.TryTouchAsync("a", TimeSpan.FromMinutes(1), first));
        Assert.False(await keva.DeleteAsync("b"));
        Assert.False((await keva.TransactAsync(
            new KevaTransaction { If = [KevaCondition.IsMissing("a")], Then = [KevaCommand.Delete("a")] })).Succeeded);

        var tooLong = await Assert.ThrowsAsync<KevaException>(() => keva.SetAsync("a", new byte[(1 << 20) + 1]));
        Assert.Equal(("value_too_large", 413), (tooLong.Code, tooLong.Status));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => keva.SetAsync("a", "1", ttl: TimeSpan.Zero));
    }

    [Fact]
    public async Task Batched_reads_each_get_their_own_result()
    {
        var bytes = new byte[] { 0, 255, 254 };
        await keva.SetAsync("bytes", bytes);
        await keva.SetAsync("quoted", "\"\\\u0001ü🔑");
        var tooLong = new string('k', 4097);
        string[] keys = ["bytes", "quoted", "none", tooLong];

        var reads = Enumerable.Range(0, 400)
            .Select(i => (Key: keys[i % keys.Length], Task: keva.GetAsync(keys[i % keys.Length])))
            .ToArray();

        foreach (var (key, read) in reads)
        {
            if (key == tooLong)
            {
                Assert.Equal("key_too_large", (await Assert.ThrowsAsync<KevaException>(() => read)).Code);
                continue;
            }

            var entry = await read;
            Assert.Equal(key == "none" ? null : key, entry?.Key);
            Assert.Equal(key switch { "bytes" => bytes, "quoted" => "\"\\\u0001ü🔑"u8.ToArray(), _ => [] }, entry?.Value.ToArray() ?? []);
        }

        Assert.True(gateway.Service.Calls < 500, "most went together");
    }

    [Fact]
    public async Task A_cancelled_read_ends_at_once_without_affecting_other_reads()
    {
        var gate = new TaskCompletionSource();
        gateway.Service.Before = () => gate.Task;
        using var stop = new CancellationTokenSource();
        var patient = Enumerable.Range(0, 20).Select(_ => keva.GetAsync("a")).ToArray();
        var given = keva.GetAsync("a", stop.Token);

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => given);
        gate.SetResult();

        Assert.All(await Task.WhenAll(patient), Assert.Null);
    }

    [Fact]
    public async Task Paging_through_a_prefix_returns_all_its_keys()
    {
        for (var i = 0; i < 5; i++)
        {
            await keva.SetAsync($"a/{i}", "v");
        }

        await keva.SetAsync("b", "v");
        var keys = new List<string>();
        var range = new KevaRange { Prefix = "a/", Limit = 2 };
        KevaPage page;
        do
        {
            page = await keva.ListPageAsync(range);
            keys.AddRange(page.Keys.Select(key => key.Key));
            range = range with { After = page.Next };
        }
        while (page.Next is not null);

        Assert.Equal(["a/0", "a/1", "a/2", "a/3", "a/4"], keys);
        Assert.Equal(6, await keva.ListAsync().CountAsync());
        Assert.Equal(["a/"], (await keva.ListPageAsync(new KevaRange { Delimiter = "/" })).Prefixes);
        Assert.Equal(5, await keva.DeletePrefixAsync("a/"));
    }

    [Fact]
    public async Task The_client_releases_the_idempotency_records_of_answered_writes()
    {
        for (var i = 0; i < 300; i++)
        {
            await keva.SetAsync("a", "v");
        }

        Assert.InRange(gateway.Service.IdempotencyRecords, 1, 130);
    }

    [Fact]
    public async Task An_unconditional_read_only_transaction_leaves_no_idempotency_record()
    {
        await keva.TransactAsync(new KevaTransaction { Then = [KevaCommand.Get("a"), KevaCommand.Get("b")] });
        Assert.Equal(0, gateway.Service.IdempotencyRecords);

        await keva.TransactAsync(new KevaTransaction { If = [KevaCondition.IsMissing("a")], Then = [KevaCommand.Get("a")] });
        Assert.Equal(1, gateway.Service.IdempotencyRecords);
    }

    [Fact]
    public async Task A_call_to_an_older_cluster_throws_with_the_upgrade_needed_code()
    {
        gateway.Service.Failure = new KevaFailure(KevaError.UpgradeNeeded, "not all nodes can read this command");

        Assert.Equal("upgrade_needed", (await Assert.ThrowsAsync<KevaException>(() => keva.TouchAsync("a", TimeSpan.FromSeconds(1)))).Code);
    }

    private sealed class WatchCounter(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        public int Watches { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Watches += request.RequestUri!.AbsolutePath == "/v1/storage/watch" ? 1 : 0;
            return base.SendAsync(request, cancellationToken);
        }
    }
}
