using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.State;
using Keva.Node.Group.Watching;
using Keva.Node.Services.Versions;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Versions;
using Keva.Tests.Store;

namespace Keva.Tests.Node.Services.Versions;

/// <summary>The pages of a prefix's history, from a state without a node.</summary>
public sealed class PrefixHistoryTests
{
    [Theory]
    [InlineData("", false, 7)]
    [InlineData("", true, 7)]
    [InlineData("a/", false, 1000)]
    [InlineData("a/12", false, 1)]
    [InlineData("b/1", true, 100)]
    public async Task The_pages_have_each_version_once_and_the_newest_first(string prefix, bool onlyDeleted, int limit)
    {
        var store = new LocalStore(writes: 7_000);
        var all = store.State.From(SystemKeys.Versions.Span).Select(record => KeyVersion.From(record.Key.Span, record.Value)!);
        var ofPrefix = all.Where(version => version.Key.Span.StartsWith(Encoding.UTF8.GetBytes(prefix)));
        var deletions = ofPrefix.GroupBy(NameOf, StringComparer.Ordinal).Select(ofKey => ofKey.Last())
            .Where(version => version.Kind != KeyChangeKind.Set);
        var expected = (onlyDeleted ? deletions : ofPrefix).OrderByDescending(version => version.Revision);

        var listed = await ListAsync(store, prefix, onlyDeleted, limit);

        Assert.NotEmpty(listed);
        Assert.Equal(expected.Select(version => (NameOf(version), version.Revision)), listed.Select(one => (NameOf(one), one.Revision)));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("a/", false)]
    [InlineData("a/1", false)]
    [InlineData("a/", true)]
    public async Task Ten_times_the_versions_take_at_most_twelve_times_the_reads_and_the_memory(string prefix, bool onlyDeleted)
    {
        var small = await CostOfListingAsync(new LocalStore(writes: 1_000), prefix, onlyDeleted);
        var large = await CostOfListingAsync(new LocalStore(writes: 10_000), prefix, onlyDeleted);

        // Each read examines a limited number of versions.
        Assert.InRange(large.Reads, small.Reads, 12 * small.Reads);
        Assert.InRange(large.Allocated, small.Allocated, 12 * small.Allocated);
    }

    [Fact]
    public async Task A_page_of_large_values_ends_early_and_says_that_more_follow()
    {
        var store = new LocalStore(writes: 0);
        for (var number = 0; number < 4; number++)
        {
            store.Replica.Set($"a/{number}", new string('v', (number + 2) << 20));
        }

        var listed = await ListAsync(store, "a/", onlyDeleted: false, limit: 100);

        Assert.Equal(["a/3", "a/2", "a/1", "a/0"], listed.Select(NameOf));
    }

    private static string NameOf(KeyVersion version) => Encoding.UTF8.GetString(version.Key.Span);

    // The store answers at once, so all work stays on this thread.
    private static async Task<(int Reads, long Allocated)> CostOfListingAsync(LocalStore store, string prefix, bool onlyDeleted)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        await ListAsync(store, prefix, onlyDeleted, HistoryQuery.DefaultLimit);
        return (store.Reads, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    private static async Task<List<KeyVersion>> ListAsync(LocalStore store, string prefix, bool onlyDeleted, int limit)
    {
        var history = new VersionHistory(store, store, token: null, () => store.State.Spaces.VersionRules);
        var query = new HistoryQuery(Encoding.UTF8.GetBytes(prefix), IsPrefix: true) { OnlyDeleted = onlyDeleted, Limit = limit };
        var versions = new List<KeyVersion>();
        HistoryPage page;
        do
        {
            page = await history.ReadAsync(query with { After = versions.LastOrDefault() });
            versions.AddRange(page.Versions);
        }
        while (page.HasMore);

        return versions;
    }

    /// <summary>Two rules. Each key is set four times, and every fourth key is then deleted.</summary>
    private sealed class LocalStore : IKeyStore
    {
        private readonly KeyHistory changes = new(maxBytes: 0);

        public LocalStore(int writes)
        {
            foreach (var prefix in new[] { "a/", "b/" })
            {
                Replica.Apply(new VersionCommand.Keep(new VersionRule(prefix, 10, VersionRule.MaxBudget)).ToTransaction().Encode(default));
            }

            var keys = Enumerable.Range(0, writes / 4).Select(number => $"{(number % 3 == 0 ? 'b' : 'a')}/{number % 10}{number}").ToArray();
            for (var write = 0; write < writes; write++)
            {
                Replica.Set(keys[write % keys.Length], $"{write}");
            }

            for (var number = 1; number < keys.Length; number += 4)
            {
                Replica.Delete(keys[number]);
            }
        }

        public StoreReplica Replica { get; } = new();

        public StateMachine State => Replica.Machine;

        public int Reads { get; private set; }

        public ClusterView View => throw new NotSupportedException();

        public Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable) =>
            Task.FromResult(new ReadOutcome { StoreRevision = State.Revision });

        public Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable)
        {
            Reads++;
            return Task.FromResult(KeyListing.ListKeys(State, range, clockIsBehindBy: default, changes));
        }

        public Task<WriteOutcome> WriteAsync(WriteRequest request) => throw new NotSupportedException();

        public Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default) =>
            throw new NotSupportedException();

        public Task<KeyWatch> WatchKeyAsync(ReadOnlyMemory<byte> key, long since, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }
}
