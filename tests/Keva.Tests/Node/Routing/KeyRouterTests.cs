using System.Text;
using Akka.Actor;
using Akka.Hosting;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Node.Routing.Rounds;
using Keva.Node.Services.Keys;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using Keva.Store.Versions;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Node.Routing;

/// <summary>Requests reach the Raft group that has their keys.</summary>
public sealed class KeyRouterTests
{
    private readonly ScriptedKeyValueService cluster = new();
    private readonly Dictionary<SpaceRoute, ScriptedKeyValueService> spaces = new(ReferenceEqualityComparer.Instance);
    private readonly ManualTime clock = new();
    private readonly SpaceDirectory directory;
    private readonly KeyRouter store;

    public KeyRouterTests()
    {
        var timeout = TimeSpan.FromSeconds(20);
        directory = new SpaceDirectory { Revisions = new RevisionClock(clock) };
        var views = new ClusterViewHolder(cluster.View, GroupStatusSource.Instance);
        var groups = new GroupStores(cluster, directory, timeout, clock, route => spaces[route])
        {
            Views = views,
            Merges = () => throw new NotSupportedException(),
        };
        var coordinator = new CoordinatorClient(new ActorRegistry(), views, timeout, clock, new());
        store = new KeyRouter(groups, directory, new SpaceReadiness(directory, views, clock), coordinator, timeout, clock);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private static TransactionStep Get(string key) => TransactionStep.Get(Bytes(key));

    private static TransactionStep Set(string key) => TransactionStep.Set(Bytes(key), Bytes(key));

    /// <summary>Creates a space.</summary>
    /// <param name="prefix">The beginning of its keys.</param>
    /// <param name="isKnown">Whether this node has heard of it.</param>
    private async Task<ScriptedKeyValueService> CreateAsync(string prefix, bool isKnown = true)
    {
        Assert.Null((await cluster.TransactAsync(Transaction.Of(TransactionStep.CreateSpace(Bytes(prefix), default)))).Error);
        var route = new SpaceRoute(ActorRefs.Nobody, null!, new SpaceReplica(null!, ActorRefs.Nobody, null!));
        spaces.Add(route, new ScriptedKeyValueService());
        directory.Set(cluster.Spaces.Find(Bytes(prefix))!.Group, route);
        directory.Table = isKnown ? cluster.Spaces : directory.Table;
        return spaces[route];
    }

    private Task<WriteOutcome> WithoutRoundAsync(Transaction transaction) =>
        store.WriteAsync(new WriteRequest(transaction) { Atomicity = Atomicity.None });

    private async Task SetAsync(params string[] keys)
    {
        foreach (var key in keys)
        {
            Assert.Null((await store.SetAsync(Bytes(key), Bytes(key))).Error);
        }
    }

    [Fact]
    public async Task Each_key_is_in_the_group_of_its_space()
    {
        var cache = await CreateAsync("cache/");

        await SetAsync("cache/x", "cach", "cache0");
        await store.TransactAsync(Transaction.Of(Set("cache/y")));

        Assert.Equal(["cache/x", "cache/y"], cache.Keys);
        Assert.Equal("cache/x", Text((await store.GetAsync(Bytes("cache/x"))).Value));
        Assert.True((await store.DeleteAsync(Bytes("cache/x"))).Existed);
        Assert.False((await store.GetAsync(Bytes("cache/x"))).Found);
        Assert.Null(cluster["cache/x"]);
        Assert.NotNull(cluster["cache0"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Requests_go_to_group_0_if_their_space_is_deleted_meanwhile(bool hasRoute)
    {
        var cache = await CreateAsync("cache/");
        var ended = new TaskCompletionSource();
        cache.Before = () => ended.Task;
        cache.Failure = new KevaFailure(KevaError.Stopping, "this node is stopping");
        if (!hasRoute)
        {
            directory.Remove(directory.Table.All[0].Group);
        }

        var read = store.GetAsync(Bytes("cache/x"));
        var write = store.SetAsync(Bytes("cache/y"), Bytes("1"));
        await cluster.TransactAsync(Transaction.Of(TransactionStep.DropSpace(Bytes("cache/"), 0)));
        directory.Table = cluster.Spaces;
        ended.SetResult();

        Assert.Null((await read).Error);
        Assert.Null((await write).Error);
        Assert.Equal(Bytes("1"), cluster["cache/y"]);
    }

    [Fact]
    public async Task A_write_reaches_a_space_that_the_node_does_not_know_yet()
    {
        await CreateAsync("a/");
        var cache = await CreateAsync("cache/", isKnown: false);

        // The store of group 0 refuses the key, and only then this node learns of the space.
        cluster.Before = () =>
        {
            directory.Table = cluster.Spaces;
            return Task.CompletedTask;
        };
        await SetAsync("cache/x");

        Assert.NotNull(cache["cache/x"]);
    }

    [Fact]
    public async Task A_batch_that_a_new_space_divides_is_refused()
    {
        await CreateAsync("a/");
        await CreateAsync("cache/", isKnown: false);
        cluster.Before = () =>
        {
            directory.Table = cluster.Spaces;
            return Task.CompletedTask;
        };

        var both = await WithoutRoundAsync(new Transaction([], [Set("x"), Set("cache/x")], []));
        directory.Table = SpaceTable.Empty;
        var prefix = await store.TransactAsync(Transaction.Of(TransactionStep.DeletePrefix(Bytes("c"))));

        Assert.Equal(KevaError.BadRequest, both.Error?.Error);
        Assert.Equal(KevaError.NotReady, prefix.Error?.Error);
    }

    [Fact]
    public async Task A_retried_write_is_not_reapplied_in_a_newly_created_space()
    {
        var job = Transaction.Of(Set("jobs/1")) with { IdempotencyKey = Bytes("client.1") };
        await CreateAsync("a/");
        var first = await store.TransactAsync(job);
        await store.DeleteAsync(Bytes("jobs/1"));
        var jobs = await CreateAsync("jobs/");

        var again = await store.TransactAsync(job);
        var other = await store.TransactAsync(job with { IdempotencyKey = Bytes("client.2") });

        Assert.Equal(first.Revision, again.Revision);
        Assert.Null(other.Error);
        Assert.NotNull(jobs["jobs/1"]);
        Assert.Equal(1, jobs.IdempotencyRecords);
    }

    [Fact]
    public async Task A_retried_batch_gets_its_first_result_after_a_new_space_separates_its_keys()
    {
        var move = new Transaction([], [Set("done/1"), TransactionStep.Delete(Bytes("jobs/1"))], []) { IdempotencyKey = Bytes("client.1") };
        var first = await store.TransactAsync(move);
        await CreateAsync("jobs/");

        var again = await WithoutRoundAsync(move);
        var other = await WithoutRoundAsync(move with { IdempotencyKey = Bytes("client.2") });

        Assert.Equal((null, first.Revision), (again.Error, again.Revision));
        Assert.Equal(KevaError.BadRequest, other.Error?.Error);
    }

    [Fact]
    public async Task Released_idempotency_records_are_deleted_in_the_spaces_that_hold_them()
    {
        var (cache, unused) = (await CreateAsync("cache/"), await CreateAsync("unused/"));
        await store.TransactAsync(Transaction.Of(Set("cache/x")) with { IdempotencyKey = Bytes("client.1") });
        Assert.Equal(1, cache.IdempotencyRecords);

        await store.TransactAsync(Transaction.Of(TransactionStep.Delete(SystemKeys.Answer(Bytes("client.1")))));

        Assert.Equal(0, cache.IdempotencyRecords);
        Assert.Equal(0, unused.Calls);

        clock.Advance(TimeSpan.FromMinutes(11));
        var calls = cache.Calls;
        await store.TransactAsync(Transaction.Of(TransactionStep.Delete(SystemKeys.Answer(Bytes("client.2")))));
        Assert.Equal(calls, cache.Calls);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task Deleting_an_idempotency_record_writes_only_to_the_group_that_holds_it(bool wasSentByThisNode, int readsElsewhere)
    {
        var (cache, other) = (await CreateAsync("cache/"), await CreateAsync("other/"));
        await store.TransactAsync(Transaction.Of(Set("cache/x")) with { IdempotencyKey = Bytes("client.1") });
        await store.TransactAsync(Transaction.Of(Set("other/x")) with { IdempotencyKey = Bytes("client.2") });
        IKeyStore sender = wasSentByThisNode ? store : cache;
        await sender.TransactAsync(Transaction.Of(Set("cache/x")) with { IdempotencyKey = Bytes("client.3") });
        var before = (Cluster: cluster.Calls, Other: other.Calls);

        await store.TransactAsync(Transaction.Of(TransactionStep.Delete(SystemKeys.Answer(Bytes("client.3")))));

        Assert.Equal((1, 1), (cache.IdempotencyRecords, other.IdempotencyRecords));
        Assert.Equal((readsElsewhere, readsElsewhere), (cluster.Calls - before.Cluster, other.Calls - before.Other));
    }

    [Fact]
    public async Task All_keys_of_a_transaction_are_looked_up_in_the_same_table()
    {
        var keys = await CreateAsync("new/");
        var (before, after) = (SpaceTable.Empty, cluster.Spaces);
        var both = new Transaction([], [Set("new/a"), Set("other")], []);

        Assert.Null(new KeyGroups(before).Validate(both, Atomicity.Always));
        Assert.Null(new KeyGroups(before).GroupOf(both).Record);
        Assert.NotNull(new KeyGroups(after).Validate(both, Atomicity.Always));
        Assert.Empty(keys.Keys);
    }

    [Theory]
    [InlineData("a/1 x")]
    [InlineData("a/1 b/1")]
    [InlineData("x b/1")]
    public async Task A_batch_that_changes_keys_of_several_groups_is_refused_and_does_nothing(string keys)
    {
        await CreateAsync("a/");
        await CreateAsync("b/");

        var outcome = await WithoutRoundAsync(new Transaction([], [.. keys.Split(' ').Select(Set)], []));

        Assert.Equal(KevaError.BadRequest, outcome.Error?.Error);
        Assert.All(keys.Split(' '), key => Assert.Contains($"'{key}'", outcome.Error!.Message, StringComparison.Ordinal));
        Assert.Empty(cluster.Keys.Concat(spaces.Values.SelectMany(space => space.Keys)).Intersect(keys.Split(' ')));
    }

    [Fact]
    public async Task A_read_across_groups_returns_the_keys_in_request_order()
    {
        await CreateAsync("a/");
        await CreateAsync("b/");
        await SetAsync("a/1", "x", "b/1");

        var outcome = await store.TransactAsync(new Transaction([], [Get("b/1"), Get("none"), Get("a/1"), Get("x"), Get("b/none")], []));

        Assert.Equal(
            ["b/1", null, "a/1", "x", null], outcome.Transaction!.Steps.Select(record => record.IsNone ? null : Text(record.Value)));
    }

    [Fact]
    public async Task A_space_takes_no_key_of_a_lease_and_deletes_only_its_own_keys()
    {
        var cache = await CreateAsync("cache/");
        await SetAsync("cache/x", "c");

        var leased = await store.TransactAsync(Transaction.Of(Set("cache/y") with { Session = Leases.SessionOf(5) }));

        Assert.Equal(KevaError.BadRequest, leased.Error?.Error);
        Assert.Equal(["cache/x"], cache.Keys);
        Assert.Null((await store.TransactAsync(Transaction.Of(TransactionStep.DeletePrefix(Bytes("cache/"))))).Error);
        Assert.Empty(cache.Keys);
        Assert.NotNull(cluster["c"]);
    }

    [Theory]
    [InlineData("cache/")]
    [InlineData("other/")]
    public async Task A_watch_from_a_future_revision_fails_as_compacted(string prefix)
    {
        await CreateAsync("cache/");
        var revision = (await store.SetAsync(Bytes(prefix + "a"), default)).Revision;

        using var present = await store.WatchAsync(Bytes(prefix), revision);
        using var future = await store.WatchAsync(Bytes(prefix), revision + 1_000_000);

        Assert.Equal((null, KevaError.Compacted, revision), (present.Error, future.Error?.Error, future.Error?.Revision));
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("leaderboard/ann")]
    public async Task A_key_can_be_watched_even_if_it_is_a_prefix_of_a_space_name(string key)
    {
        await CreateAsync("leaderboard/");
        var writes = new WritePreparer(store) { VersionRules = () => VersionRules.None };
        IKeyStore served = new CheckedStore(store, writes, new RequestRules(maxKeyBytes: 100, maxValueBytes: 100));

        using var watch = await served.WatchKeyAsync(Bytes(key), (await served.GetAsync(Bytes(key))).StoreRevision, CancellationToken.None);
        await served.SetAsync(Bytes(key), default);

        Assert.True(watch.Changes.TryRead(out var next));
        Assert.Equal(key, Text(Assert.Single(next.Changes).Record.Key));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("b", "")]
    [InlineData("a", "")]
    [InlineData("a/", "")]
    [InlineData("", "/")]
    [InlineData("b", "/")]
    public async Task A_list_over_several_groups_equals_the_list_of_a_single_group(string prefix, string delimiter)
    {
        var one = new ScriptedKeyValueService();
        await CreateAsync("a/");
        await CreateAsync("b/2/");
        await CreateAsync("empty/");
        foreach (var key in (string[])["a", "a/1", "a/2/x", "a/3", "b/", "b/1/x", "b/2/1", "b/2/2", "b/3", "b0", "c", "z"])
        {
            await SetAsync(key);
            await one.SetAsync(Bytes(key), Bytes(key));
        }

        foreach (var limit in (int[])[1, 2, 3, 5, 100])
        {
            Assert.Equal(await WalkAsync(one, prefix, delimiter, limit), await WalkAsync(store, prefix, delimiter, limit));
        }
    }

    private static async Task<List<string>> WalkAsync(IKeyStore store, string prefix, string delimiter, int limit)
    {
        var found = new List<string>();
        ReadOnlyMemory<byte>? after = ReadOnlyMemory<byte>.Empty;
        while (after is { } last)
        {
            var page = await store.ListAsync(
                new KeyRange { Prefix = Bytes(prefix), After = last, Delimiter = Bytes(delimiter), Limit = limit });
            Assert.Null(page.Error);
            Assert.InRange(page.Keys.Count + page.Prefixes.Count, page.Next is null ? 0 : 1, limit);
            found.AddRange(page.Keys.Select(key => key.Key).Concat(page.Prefixes).Select(Text).Order(StringComparer.Ordinal));
            after = page.Next;
        }

        return found;
    }
}
