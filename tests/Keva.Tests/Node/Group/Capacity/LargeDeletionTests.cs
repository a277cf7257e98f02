using Keva.Node.Group.Watching;
using Keva.Store.Commands;
using Keva.Tests.Store;
using static Keva.Tests.Node.Group.Capacity.FilledStore;

namespace Keva.Tests.Node.Group.Capacity;

/// <summary>Commands that remove more keys than a node can list.</summary>
public sealed class LargeDeletionTests
{
    private const int MaxListedBytes = 1000;

    private readonly FilledStore store = new();

    public LargeDeletionTests() => store.State.SummarizeRemovalsAbove(MaxListedBytes);

    [Fact]
    public void Deleting_a_prefix_allocates_no_memory_for_each_key()
    {
        const int Keys = 100_000;
        Fill("big/", Keys);
        store.State.TakeDelta();
        var before = GC.GetAllocatedBytesForCurrentThread();

        var changes = store.Do(TransactionStep.DeletePrefix(Bytes("big/")));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 * Keys);
        Assert.True(Assert.Single(changes).IsSummary);
        var (start, end) = Assert.Single(store.State.TakeDelta().DeletedRanges);
        Assert.Equal([Bytes("big/"), Bytes("big0")], [start.ToArray(), end.ToArray()]);
    }

    [Fact]
    public void A_large_deletion_compacts_the_history_only_for_watchers_of_the_deleted_keys()
    {
        Fill("big/", 100);
        var (history, before) = (new KeyHistory(maxBytes: 1 << 20), store.State.Revision);
        history.Begin(before, []);

        history.Add(store.Do(TransactionStep.DeletePrefix(Bytes("big/"))), store.State.Revision);
        history.Add(store.Do(Set("other/1", 1)), store.State.Revision);

        Assert.All(["", "b", "big/", "big/7"], prefix => Assert.Null(history.Since(before, Bytes(prefix))));
        Assert.Single(history.Since(before, Bytes("other/"))!);
        Assert.Empty(history.Since(before + 1, Bytes("big/"))!);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Summarizing_deletions_changes_neither_the_state_nor_the_checkpoint(int seed)
    {
        var (random, listing, checkpoint) = (new Random(seed), new FilledStore(), new CheckpointCopy());
        for (var i = 0; i < 20_000; i++)
        {
            var key = $"{random.Next(3)}/{random.Next(3)}/{random.Next(100)}";
            var step = random.Next(400) switch
            {
                0 => TransactionStep.DeletePrefix(Bytes(key[..random.Next(1, 6)])),
                < 40 => Delete(key),
                < 100 => Set(key, random.Next(50)) with { TimeToLive = random.Next(1, 1000) },
                _ => Set(key, random.Next(50)),
            };
            store.Do(step);
            listing.Do(step);
            if (random.Next(500) == 0)
            {
                // The write of this checkpoint fails.
                store.State.ReturnDelta(store.State.TakeDelta());
            }
            else if (random.Next(500) == 0)
            {
                Assert.True(checkpoint.TryApply(store.State.TakeDelta()));
                Assert.Equal(listing.State.Describe().StateHash, checkpoint.Load().StateMachine?.Describe().StateHash);
            }
        }

        store.State.CheckInvariants();
        Assert.Equal((listing.State.Describe(), listing.State.UsedBytes), (store.State.Describe(), store.State.UsedBytes));
    }

    private void Fill(string prefix, int keys)
    {
        for (var i = 0; i < keys; i++)
        {
            store.Do(Set(prefix + i, 100));
        }
    }
}
