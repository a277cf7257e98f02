using System.Globalization;
using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Group.State;
using Keva.Node.Group.Watching;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Tests.Node.Group.Capacity;
using static Keva.Tests.Node.Group.Capacity.FilledStore;

namespace Keva.Tests.Node.Group.State;

public sealed class KeptMomentsTests
{
    private const long Budget = 100_000;

    private readonly FilledStore store = new();
    private readonly ManualTime time = new();
    private readonly NodeMemory memory = new(MemoryBudgets.Unlimited with { KeptMomentBytes = Budget });
    private readonly KeyHistory history = new(maxBytes: 0, rememberedKeys: 0);
    private readonly KeptMoments moments;

    public KeptMomentsTests()
    {
        moments = new KeptMoments(history, memory.Open(GroupId.Zero), time);
        store.State.KeepPreviousRecords();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Overlapping_lists_each_show_the_keys_of_their_first_page(int seed)
    {
        var random = new Random(seed);
        var lists = new List<(KeyRange Range, Queue<string> Expected, long? Count)>();
        for (var step = 0; step < 3000; step++)
        {
            var key = $"{"ab"[random.Next(2)]}/{"xyz"[random.Next(3)]}/{"01234"[random.Next(5)]}";
            Do(random.Next(3) == 0 ? Delete(key) : Set(key, random.Next(10)));
            if (lists.Count < 5)
            {
                var delimiter = Bytes(step % 3 == 0 ? "/" : "");
                var whole = new KeyRange { Prefix = Bytes(key[..random.Next(3)]), Delimiter = delimiter, WithCount = true };
                var page = List(whole);
                lists.Add((whole with { Limit = 1, Revision = Keep(whole.Prefix) }, new(NamesOf(page)), page.Count));
            }

            var at = random.Next(lists.Count);
            var (range, expected, count) = lists[at];
            var next = List(range);
            Assert.Null(next.Error);
            Assert.Equal(count, next.Count);
            Assert.All(NamesOf(next), name => Assert.Equal(expected.Dequeue(), name));
            Assert.Equal(expected.Count == 0, next.Next is null);
            lists[at] = (range with { After = next.Next ?? default }, expected, count);
            if (next.Next is null)
            {
                lists.RemoveAt(at);
            }

            // Ended lists expire.
            time.Advance(TimeSpan.FromSeconds(4));
            moments.Tick();
        }
    }

    [Fact]
    public void A_replica_that_hears_of_a_list_a_little_late_still_keeps_its_moment()
    {
        Do(Set("a", 1), Set("b", 1));
        var revision = store.State.Revision;
        Do(Set("a", 2), Delete("b"), Set("c", 2));

        moments.Keep(new KeepMoment(default, revision, default), store.State.Spaces);

        Assert.Equal(["a:1", "b:1"], NamesOf(List(new KeyRange { Revision = revision })));
    }

    [Fact]
    public void A_moment_expires_unless_a_page_renews_it()
    {
        Do(Set("a", 1));
        var range = new KeyRange { Revision = Keep(default) };
        Do(Set("a", 2));

        Pass(KeptMoments.Lifetime * 0.9);
        Assert.Null(List(range).Error);
        Pass(KeptMoments.Lifetime * 0.9);
        Assert.Null(List(range).Error);
        Pass(KeptMoments.Lifetime);

        Assert.Equal((KevaError.Compacted, 0), (List(range).Error?.Error, memory.KeptMomentBytes));
    }

    [Fact]
    public void A_list_that_outgrows_the_budget_fails_and_spares_the_others()
    {
        Fill(500);
        Do(Set("small/1", 1));
        var large = new KeyRange { Prefix = Bytes("k/"), Revision = Keep(Bytes("k/")) };
        var small = new KeyRange { Prefix = Bytes("small/"), Revision = Keep(Bytes("small/")) };
        Do(Delete("small/1"));

        Fill(500);

        Assert.Equal(KevaError.Compacted, List(large).Error?.Error);
        Assert.Equal(["small/1:1"], NamesOf(List(small)));
    }

    [Fact]
    public void A_consumer_may_rewrite_more_keys_than_the_budget_holds()
    {
        Fill(2000);
        var range = new KeyRange { Limit = 20, Revision = Keep(default) };
        var listed = 0;
        for (var isFinished = false; !isFinished;)
        {
            var page = List(range);
            Assert.Null(page.Error);
            isFinished = page.Next is null;
            moments.Keep(new KeepMoment(default, range.Revision, range.After, isFinished), store.State.Spaces);
            page.Keys.ToList().ForEach(key => Do(TransactionStep.Set(key.Key, Bytes("new"))));
            listed += page.Keys.Count(key => key.ValueLength == 200);
            range = range with { After = page.Next ?? default };
        }

        Assert.Equal(2000, listed);
        Assert.Equal(KevaError.Compacted, List(range).Error?.Error);
    }

    [Fact]
    public void New_keys_and_further_changes_of_a_key_take_no_memory()
    {
        Do(Set("hot", 1));
        Keep(default);
        Do(Set("hot", 2));
        var bytes = memory.KeptMomentBytes;

        Fill(1000);
        Fill(1000);
        Do(Set("hot", 3));

        Assert.Equal(bytes, memory.KeptMomentBytes);
    }

    [Fact]
    public void A_purge_ends_only_the_lists_that_need_a_purged_value()
    {
        Do(Set("secret", 1), Set("other", 1));
        var before = new KeyRange { Revision = Keep(default) };
        Do(Delete("secret"));
        var after = new KeyRange { Revision = Keep(default) };
        Do(Set("other", 2));

        moments.Purge([KeyInterval.ForKey(Bytes("secret"))]);
        moments.Keep(new KeepMoment(default, before.Revision, default), store.State.Spaces);

        Assert.Equal(KevaError.Compacted, List(before).Error?.Error);
        Assert.Equal(["other:1"], NamesOf(List(after)));
    }

    [Fact]
    public void A_deletion_of_more_keys_than_the_store_reports_ends_the_lists_of_those_keys()
    {
        store.State.SummarizeRemovalsAbove(1000);
        Fill(100);
        Do(Set("small/1", 1));
        var deleted = new KeyRange { Revision = Keep(default) };
        var spared = new KeyRange { Prefix = Bytes("small/"), Revision = Keep(Bytes("small/")) };

        Do(TransactionStep.DeletePrefix(Bytes("k/")), Set("small/1", 2));

        Assert.Equal(KevaError.Compacted, List(deleted).Error?.Error);
        Assert.Null(moments.Find(deleted.Prefix, deleted.Revision));
        Assert.Equal(["small/1:1"], NamesOf(List(spared)));
    }

    [Fact]
    public void Finished_lists_make_room_for_new_ones_before_a_slow_list_does()
    {
        Do(Set("slow", 1));
        var slow = new KeyRange { Revision = Keep(default) };
        for (var i = 0; i < 2 * KeptMoments.MaxCount; i++)
        {
            Do(Set("slow", 2));
            moments.Keep(new KeepMoment(Bytes("other/"), store.State.Revision, default, IsFinished: true), store.State.Spaces);
        }

        Assert.Equal(["slow:1"], NamesOf(List(slow)));
        Assert.Null(moments.Find(Bytes("other/"), slow.Revision + 1));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2000)]
    public void A_caller_that_abandons_many_lists_ends_no_other_list(int valueBytes)
    {
        Do(Set("slow", 1));
        var slow = new KeyRange { Prefix = Bytes("slow"), Revision = Keep(Bytes("slow")) };
        for (var i = 0; i < 2 * KeptMoments.MaxCount; i++)
        {
            time.Advance(TimeSpan.FromMilliseconds(1));
            Keep(Bytes("other/"));
            Do(valueBytes == 0 ? Set("slow", 2) : Set("other/1", valueBytes));
        }

        Do(Set("slow", 2));

        Assert.Equal(["slow:1"], NamesOf(List(slow)));
    }

    private static IEnumerable<string> NamesOf(ListOutcome page) => page.Keys
        .Select(key => string.Create(CultureInfo.InvariantCulture, $"{Encoding.UTF8.GetString(key.Key.Span)}:{key.ValueLength}"))
        .Concat(page.Prefixes.Select(prefix => Encoding.UTF8.GetString(prefix.Span)))
        .Order(StringComparer.Ordinal);

    private void Do(params TransactionStep[] steps)
    {
        var changes = store.Do(steps);
        moments.OnChanged(changes, store.State);
        history.Add(changes, store.State.Revision);
        Assert.InRange(memory.KeptMomentBytes, 0, Budget);
    }

    private void Fill(int keys)
    {
        for (var number = 0; number < keys; number++)
        {
            Do(Set(string.Create(CultureInfo.InvariantCulture, $"k/{number:0000}"), 200));
        }
    }

    private long Keep(ReadOnlyMemory<byte> prefix)
    {
        moments.Keep(new KeepMoment(prefix, store.State.Revision, After: default), store.State.Spaces);
        return store.State.Revision;
    }

    private void Pass(TimeSpan span)
    {
        time.Advance(span);
        moments.Tick();
    }

    private ListOutcome List(KeyRange range) => KeyListing.ListKeys(store.State, range, clockIsBehindBy: default, history, moments);
}
