using System.Text;
using Keva.Node.Group.Capacity;
using Keva.Store.Commands;
using static Keva.Tests.Node.Group.Capacity.FilledStore;

namespace Keva.Tests.Node.Group.Capacity;

public sealed class EvictionCandidatesTests
{
    private readonly FilledStore store = new();
    private readonly EvictionCandidates candidates = new([Bytes("cache/"), Bytes("tmp/")]);

    [Fact]
    public void Only_evictable_keys_are_evicted_in_order_of_expiry_and_then_age()
    {
        store.Do(OpenSession(1));
        store.Do(Set("cache/of a session", 10) with { Session = 1, TimeToLive = 1 });
        store.Do(Set("orders/1", 10) with { TimeToLive = 1 });
        store.Do(Set("tmp/old", 10));
        store.Do(Set("cache/new", 10));
        store.Do(Set("cache/late", 10) with { TimeToLive = 9000 });
        store.Do(Set("tmp/soon", 10) with { TimeToLive = 1000 });

        var evicted = Enumerable.Range(0, 5).SelectMany(_ => Evict(Find(bytes: 1))).ToArray();

        Assert.Equal(["tmp/soon", "cache/late", "tmp/old", "cache/new"], evicted);
        Assert.Equal(["cache/of a session", "orders/1"], store.Keys);
    }

    [Fact]
    public void A_key_written_after_its_selection_is_not_evicted()
    {
        store.Do(Set("cache/a", 10));
        var found = Find(bytes: 1);
        store.Do(Set("cache/a", 10));

        Assert.Empty(Evict(found));
    }

    [Fact]
    public void A_scan_of_many_keys_takes_several_steps_and_frees_the_requested_bytes()
    {
        for (var i = 0; i < 25_000; i++)
        {
            store.Do(Set($"cache/{i * 7919 % 25_000:d5}", 25));
        }

        Assert.Null(candidates.Take(store.State, bytes: 10_000, scanBytes: 0));
        var evicted = Evict(Find(bytes: 10_000));

        Assert.Equal(Enumerable.Range(0, 100).Select(i => $"cache/{i * 7919 % 25_000:d5}"), evicted, StringComparer.Ordinal);
    }

    private List<Transaction> Find(long bytes) =>
        Enumerable.Range(0, 10).Select(_ => candidates.Take(store.State, bytes, scanBytes: 0)).First(found => found is not null)!;

    private string[] Evict(List<Transaction> transactions) =>
    [
        .. transactions.SelectMany(transaction => store.Apply(CommandCodec.Encode(default, transaction)))
            .Select(change => Encoding.UTF8.GetString(change.Record.Key.Span)),
    ];
}
