using System.Text;
using Keva.Node.Group.Feeds;
using Keva.Node.Memory;
using Keva.Store;
using Keva.Store.Backups;
using Keva.Store.Commands;
using Keva.Store.Rounds;

namespace Keva.Tests.Node.Group.Feeds;

public sealed class ChangeFeedTests
{
    private static readonly ReadFeed FromStart = new(0, FeedPosition.After(0));

    private readonly ManualTime time = new();

    [Fact]
    public void A_reader_continues_at_another_replica_in_the_middle_of_an_entry()
    {
        Replica[] replicas = [new(time), new(time)];
        string[] keys = [.. Enumerable.Range(100, 20).Select(number => $"k{number}")];
        Array.ForEach(replicas, replica => replica.Set(30_000, keys));

        List<string> read = [];
        var page = new FeedPage(FeedState.Live, Next: FeedPosition.After(0));
        for (var turn = 0; page.Head is null; turn++)
        {
            page = replicas[turn % 2].Feeds.Read(new ReadFeed(0, page.Next));
            read.AddRange(KeysIn(page));
        }

        Assert.Equal(keys, read);
        Assert.Equal(new FeedHead(1, 1, 1, 1), page.Head);
    }

    [Fact]
    public void A_feed_stays_within_its_budget_and_tells_a_late_reader_that_changes_are_gone()
    {
        var replica = new Replica(time, budget: 100_000);

        Enumerable.Range(0, 50).ToList().ForEach(_ => replica.Set(10_000, "k"));

        Assert.InRange(replica.Feed.Bytes, 1, 100_000);
        Assert.Equal(FeedState.Compacted, replica.Feeds.Read(FromStart).State);
        Assert.Equal(2, KeysIn(replica.Feeds.Read(new ReadFeed(0, FeedPosition.After(48)))).Count);
    }

    [Fact]
    public void A_feed_is_complete_only_up_to_a_round_that_its_group_has_not_resolved()
    {
        var replica = new Replica(time);
        replica.Set(1, "before");
        replica.Apply(new RoundCommand.Prepare(0, 1_000, []).ToTransaction());
        replica.Set(1, "meanwhile");

        var head = replica.Feeds.Read(FromStart).Head!;

        Assert.Equal((3, 2), (head.Revision, head.Complete));
    }

    [Fact]
    public void A_node_records_only_while_somebody_asks()
    {
        var replica = new Replica(time, isAlwaysWanted: false);
        replica.Set(1, "unasked");
        Assert.Equal((0, FeedState.Compacted), (replica.Feed.Bytes, replica.Feeds.Read(FromStart).State));

        replica.Set(1, "asked");
        Assert.Equal(["asked"], KeysIn(replica.Feeds.Read(new ReadFeed(0, FeedPosition.After(1)))));

        time.Advance(TimeSpan.FromMinutes(1));
        replica.Feed.Tick();
        replica.Set(1, "forgotten");
        Assert.Equal(0, replica.Feed.Bytes);
    }

    [Fact]
    public void The_changes_of_a_stopped_replica_stay_for_a_while()
    {
        var replica = new Replica(time);
        replica.Set(1, "last");
        replica.Feed.Close();

        Assert.Equal(FeedState.Stale, replica.Feeds.Read(FromStart).State);
        Assert.Equal(["last"], KeysIn(replica.Feeds.Read(FromStart)));
        time.Advance(TimeSpan.FromMinutes(1));
        replica.Feeds.DropOld();
        Assert.Equal(FeedState.Missing, replica.Feeds.Read(FromStart).State);
    }

    private static List<string> KeysIn(FeedPage page)
    {
        List<string> keys = [];
        var changes = page.Changes.Span;
        while (Change.TryRead(ref changes, out var change))
        {
            if (change.IsOfKey)
            {
                keys.Add(Encoding.UTF8.GetString(change.Key));
            }
        }

        return keys;
    }

    private sealed class Replica
    {
        private readonly StateMachine state = new();

        public Replica(TimeProvider time, long budget = 1 << 20, bool isAlwaysWanted = true)
        {
            var memory = new NodeMemory(new MemoryBudgets { ChangeFeedBytes = budget });
            Feeds = new ChangeFeeds(memory, time) { IsAlwaysWanted = isAlwaysWanted };
            Feed = Feeds.Open(0, () => FeedState.Live);
            Feed.Restart(state);
        }

        public ChangeFeeds Feeds { get; }

        public ChangeFeed Feed { get; }

        public void Set(int valueBytes, params string[] keys)
        {
            var steps = keys.Select(key => TransactionStep.Set(Encoding.UTF8.GetBytes(key), new byte[valueBytes]));
            Apply(new Transaction([], [.. steps], []));
        }

        public void Apply(Transaction command)
        {
            state.ApplyRecorded(state.AppliedIndex + 1, 1, command.Encode(default), changes: null, Feed.BeginBatch());
            Feed.EndBatch(state);
        }
    }
}
