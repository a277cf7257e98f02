using System.Text;
using Keva.Client;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Client;

/// <summary>The calls that an application makes through <see cref="IKevaClient"/>, on a real client and on a fake one.</summary>
public sealed class ClientInterfaceTests : IAsyncLifetime
{
    private static readonly CancellationToken Cancelled = new(canceled: true);

    private TestGateway gateway = null!;
    private KevaClient client = null!;

    private IKevaClient Keva => client;

    public async ValueTask InitializeAsync()
    {
        gateway = await TestGateway.StartAsync();
        client = new KevaClient(gateway.Server.Addresses[0].ToString());
    }

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await gateway.DisposeAsync();
    }

    [Fact]
    public async Task Several_keys_are_read_in_one_request_in_the_order_of_the_call()
    {
        await Keva.SetAsync("a", "1");
        await Keva.SetAsync("b", "2");
        var calls = gateway.Service.Calls;

        Assert.Empty(await Keva.GetManyAsync([]));
        var entries = await Keva.GetManyAsync(["b", "missing", "a", "b"]);

        Assert.Equal(["2", null, "1", "2"], entries.Select(entry => entry?.Text));
        Assert.Equal(calls + 1, gateway.Service.Calls);
    }

    [Fact]
    public async Task A_read_of_too_many_keys_or_of_an_invalid_key_is_refused_before_any_request()
    {
        Assert.Equal(128, (await Keva.GetManyAsync(Enumerable.Range(0, 128).Select(i => $"{i}"))).Count);
        var calls = gateway.Service.Calls;

        await Assert.ThrowsAsync<ArgumentException>(() => Keva.GetManyAsync(Enumerable.InfiniteSequence(0, 1).Select(i => $"{i}")));
        await Assert.ThrowsAsync<ArgumentException>(() => Keva.GetManyAsync(["a", ""]));
        await Assert.ThrowsAsync<ArgumentNullException>(() => Keva.GetManyAsync([null!]));

        Assert.Equal(calls, gateway.Service.Calls);
    }

    [Fact]
    public async Task A_token_directly_after_the_value_cancels_the_call()
    {
        var queue = new KevaQueue<int>(Keva, "jobs");

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Keva.SetAsync("a", "1", Cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.SetAsync("a", new byte[] { 1 }, Cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => queue.AddAsync(1, Cancelled));

        Assert.Empty(gateway.Service.Keys);
    }

    [Fact]
    public async Task The_calls_of_release_1_2_with_a_default_argument_are_not_ambiguous()
    {
        var fake = new FakeClient();
        IKevaClient keva = fake;

        await keva.SetAsync("text", "1", default);
        await keva.SetJsonAsync("json", 1, ttl: default);
        await keva.TryAcquireLockAsync("lock", default);
        await new KevaQueue<int>(keva, "jobs").AddAsync(1, default);

        Assert.Equal(4, fake.Operations.Count);
    }

    [Fact]
    public async Task A_fake_of_release_1_2_serves_updates_and_lock_options()
    {
        var fake = new FakeClient();
        IKevaClient keva = fake;

        await keva.UpdateJsonAsync<int>("count", count => count + 1);
        await keva.UpdateJsonAsync<int>("count", count => count + 1);
        await keva.TryAcquireLockAsync("lock", new KevaLockOptions { Wait = TimeSpan.FromSeconds(3), HolderName = "ann" });

        Assert.Equal(["set count 1 ", "set count 2 ", "lock lock 00:00:03"], fake.Operations);
        Assert.Throws<NotSupportedException>(() => keva.Operations);
    }

    [Fact]
    public async Task An_update_keeps_the_expiry_if_a_wrapper_builds_its_own_entries()
    {
        var listed = new KevaKey("count", 1) { TimeToLive = TimeSpan.FromSeconds(61) };
        var wrapper = new FakeClient { Page = new KevaPage([listed], [], Next: null, Revision: 1) };
        await wrapper.SetAsync("count", "1"u8.ToArray());

        await wrapper.UpdateJsonAsync<int>("count", count => count + 1);

        Assert.Equal("set count 2 00:01:00", wrapper.Operations[^1]);
    }

    [Fact]
    public async Task The_interface_offers_the_operations_and_the_lock_options_of_the_client()
    {
        await using var mine = await Keva.TryAcquireLockAsync("lock", new KevaLockOptions { TimeToLive = TimeSpan.FromHours(1) });

        Assert.InRange(mine!.TimeLeft, TimeSpan.FromMinutes(30), TimeSpan.FromHours(1));
        Assert.Same(client.Operations, Keva.Operations);
    }

    /// <summary>Has only the members that release 1.2.0 demands, and a property of its own whose name the interface has now, too.</summary>
    private sealed class FakeClient : IKevaClient
    {
        private readonly Dictionary<string, KevaEntry> entries = [];

        public List<string> Operations { get; } = [];

        public KevaPage? Page { get; init; }

        public Task<KevaEntry?> GetAsync(string key, CancellationToken cancellationToken = default) =>
            Task.FromResult(entries.GetValueOrDefault(key));

        public Task<long> SetAsync(
            string key, ReadOnlyMemory<byte> value, TimeSpan? ttl = null, CancellationToken cancellationToken = default)
        {
            Operations.Add($"set {key} {Encoding.UTF8.GetString(value.Span)} {ttl}");
            entries[key] = new KevaEntry(key, value, Operations.Count);
            return Task.FromResult<long>(Operations.Count);
        }

        public async Task<long?> TrySetAsync(
            string key, ReadOnlyMemory<byte> value, long ifRevision, TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
            ifRevision == (entries.GetValueOrDefault(key)?.Revision ?? 0) ? await SetAsync(key, value, ttl, cancellationToken) : null;

        public Task<IKevaLock?> TryAcquireLockAsync(string name, TimeSpan wait = default, CancellationToken cancellationToken = default)
        {
            Operations.Add($"lock {name} {wait}");
            return Task.FromResult<IKevaLock?>(null);
        }

        public Task<TimeSpan> PingAsync(CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<bool> WaitForChangeAsync(string key, long revision, TimeSpan wait, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<bool> TouchAsync(string key, TimeSpan ttl, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<bool> TryTouchAsync(string key, TimeSpan ttl, long ifRevision, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<bool> DeleteAsync(string key, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<bool> TryDeleteAsync(string key, long ifRevision, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<int> DeletePrefixAsync(string prefix, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public IAsyncEnumerable<KevaEntry> ListAsync(string prefix = "", CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<KevaPage> ListPageAsync(KevaRange range, CancellationToken cancellationToken = default) =>
            Task.FromResult(Page ?? throw new NotSupportedException());

        public Task<KevaTransactionResult> TransactAsync(KevaTransaction transaction, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public IAsyncEnumerable<KevaChange> WatchAsync(
            string prefix = "", long? since = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<IKevaSession> OpenSessionAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<IKevaLock> AcquireLockAsync(string name, TimeSpan? wait = null, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
