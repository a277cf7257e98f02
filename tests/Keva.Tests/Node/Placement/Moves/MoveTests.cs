using Keva.Node.Placement.Moves;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Idempotency;
using Keva.Store.Layouts;
using static Keva.Tests.Node.Placement.Moves.MovingCluster;

namespace Keva.Tests.Node.Placement.Moves;

/// <summary>Keys move between the states of Raft groups.</summary>
public sealed class MoveTests
{
    private readonly MovingCluster cluster = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Moves_preserve_all_records_despite_late_requests_and_deposed_movers(int seed)
    {
        var random = new Random(seed);
        for (var number = 0; number < 200; number++)
        {
            var step = TransactionStep.Set(Bytes($"{"ab"[number % 2]}/{number % 23}/{number}"), new byte[random.Next(300)]);
            cluster.Apply("", Transaction.Of(step with { TimeToLive = random.Next(2) * 1000 }));
        }

        var before = cluster.Records;
        for (var plan = 0; plan < 12; plan++)
        {
            // The first prefix keeps all parts in use, because nobody ends groups here.
            cluster.Spread(parts: 2 + (plan / 4), "a/", random.Next(2) == 0 ? "/" : "");
            cluster.Want(random.Next(2) == 0
                ? LayoutPlanner.Unspread(cluster.Layout.Rules, "b/")
                : LayoutPlanner.Spread(cluster.Layout.Rules, "b/", "", cluster.Layout.Rules.Parts, keep: []));
            for (var left = random.Next(600); left > 0; left--)
            {
                cluster.Tick(leads: random.Next(60) > 0);
                if (cluster.InFlight.Count > 0)
                {
                    cluster.Deliver(random.Next(cluster.InFlight.Count), answers: random.Next(100) > 0);
                }

                var record = before[random.Next(before.Length)];
                var serving = cluster.Groups.Select(group => group.Machine)
                    .Where(state => state.Spaces.StoredLayout is not null && state.Spaces.Serves(record.KeySpan)).ToArray();
                Assert.InRange(serving.Length, 0, 1);
                Assert.All(serving, state => Assert.True(state.TryGet(record.KeySpan, out var found) && found == record));
            }
        }

        cluster.Settle();

        Assert.Equal(before, cluster.Records);
        Assert.All(cluster.Groups, group => group.Machine.CheckInvariants());
    }

    [Fact]
    public void A_key_in_a_closed_slice_is_neither_written_nor_expired()
    {
        cluster.Apply("", Transaction.Of(TransactionStep.Set(Bytes("a"), default) with { TimeToLive = 10 }));
        cluster.Spread(parts: 2);
        cluster.RunUntil(() => cluster.Layout.Slice is not null);

        Assert.True(cluster[""].Set("a", "late").IsElsewhere);
        Assert.True(cluster[""].Delete("a").IsElsewhere);
        Assert.Equal(TransactionRefusal.Elsewhere, cluster.Apply("", Set("a")).Transaction!.Refusal);
        cluster[""].Apply(new EndDueCommand(1000).Encode(default));
        Assert.NotNull(cluster[""].Get("a"));
    }

    [Fact]
    public void A_key_deleted_before_a_move_is_recreated_at_a_higher_revision()
    {
        cluster.Spread(parts: 3);
        Enumerable.Range(0, 50).ToList().ForEach(_ => cluster[""].Set("a", "old"));
        var deleted = cluster[""].Delete("a").Revision;
        cluster.Settle();

        Assert.True(cluster.Route(Set("a")).Revision > deleted);
    }

    [Fact]
    public void A_repeated_write_gets_its_first_answer_in_the_new_group()
    {
        var write = Set("a") with { IdempotencyKey = Bytes("1"), IsKeptInBrief = true };
        cluster.Spread(parts: 3);
        var first = cluster.Route(write).Revision;
        cluster.Settle();

        Assert.Equal(first, cluster.Route(write).Revision);
        Assert.Equal(1, Assert.Single(cluster.Records).Version);
    }

    [Fact]
    public void A_retried_batch_keeps_its_first_result_or_refusal_after_a_move()
    {
        var done = Set("a", "b") with { IdempotencyKey = Bytes("1"), IsKeptInBrief = true };
        var refused = Set("c", "d") with { IdempotencyKey = Bytes("2"), IsKeptInBrief = true };
        cluster.Spread(parts: 1);
        cluster.Route(done);
        cluster.Settle();

        Assert.True(cluster.Route(KeptAnswers.RefusalOf(done)).Transaction!.Succeeded);
        Assert.Equal(TransactionRefusal.NotTogether, cluster.Route(KeptAnswers.RefusalOf(refused)).Transaction!.Refusal);
        Assert.Equal(TransactionRefusal.NotTogether, cluster.Route(refused).Transaction!.Refusal);
        Assert.Equal(2, cluster.Records.Length);
    }

    [Fact]
    public void A_key_of_an_etcd_lease_blocks_a_move_until_the_lease_ends()
    {
        var session = Leases.KeyOf(7);
        cluster.Apply("", Transaction.Of(TransactionStep.Set(session, BitConverter.GetBytes(1000L)) with { TimeToLive = 1000 }));
        cluster.Apply("", Transaction.Of(TransactionStep.Set(Bytes("leader"), default) with { Session = Leases.SessionOf(7) }));
        cluster.Spread(parts: 2);

        cluster.RunUntil(() => cluster.Layout.Obstacle.Contains("'leader'", StringComparison.Ordinal));
        Assert.True(cluster.Table.Serves("leader"u8));

        cluster.Apply("", Transaction.Of(TransactionStep.Delete(session)));
        cluster.Settle();
        Assert.Empty(cluster.Layout.Obstacle);
    }

    [Fact]
    public void A_part_can_be_dropped_only_after_its_keys_have_moved_out()
    {
        cluster[""].Set("a", "1");
        cluster.Spread(parts: 1);
        cluster.Settle();
        var drop = Transaction.Of(TransactionStep.DropSpace(Bytes("part:0"), 0));
        Assert.Equal(TransactionRefusal.LayoutChanged, cluster.Apply("", drop).Transaction!.Refusal);

        cluster.Want(LayoutPlanner.Unspread(cluster.Layout.Rules, ""));
        cluster.RunUntil(() => cluster.Table.Named("part:0")!.IsEnding);

        Assert.NotNull(cluster[""].Get("a"));
        Assert.Equal(TransactionRefusal.None, cluster.Apply("", drop).Transaction!.Refusal);
    }

    [Fact]
    public void Keys_that_begin_like_the_name_of_a_part_are_ordinary_keys()
    {
        cluster.Spread(parts: 1, "user:");

        Assert.False(cluster[""].Set("part:0", "1").IsElsewhere);
    }

    [Fact]
    public void A_recovered_cluster_continues_from_the_highest_layout_of_any_group()
    {
        Enumerable.Range(0, 50).ToList().ForEach(number => cluster[""].Set($"k{number}", "1"));
        var before = cluster.Records;
        cluster.Spread(parts: 2);
        cluster.Settle();
        cluster.Spread(parts: 3);
        var old = cluster.Layout;
        cluster.Settle();

        cluster[""].Machine.Reset("", old with { IsInDoubt = true });
        cluster.Settle();

        Assert.Equal(before, cluster.Records);
        Assert.All(before, record => Assert.True(cluster[cluster.Layout.OwnerOf(record.KeySpan)].Machine.Spaces.Serves(record.KeySpan)));
    }

    [Fact]
    public void A_group_that_adopts_a_later_layout_drops_the_keys_it_no_longer_owns()
    {
        Enumerable.Range(0, 50).ToList().ForEach(number => cluster[""].Set($"k{number}", "1"));
        cluster.Spread(parts: 1);
        cluster.Settle();
        var later = cluster.Layout.Reopened() with { Homes = HomeMap.AllInMain };

        cluster.Apply("part:0", new LayoutChange.Adopt("part:0", later).ToTransaction());

        Assert.Equal(0, cluster["part:0"].Machine.Count);
    }

    [Fact]
    public void A_tenth_part_takes_a_tenth_of_the_keys_and_no_other_key_moves()
    {
        var owners = Enumerable.Range(0, 20_000).Select(number => Bytes($"user:{number}"))
            .Select(key => (Before: Home.Spread(9).OwnerOf(key), After: Home.Spread(10).OwnerOf(key))).ToArray();

        Assert.All(owners.Where(owner => owner.Before != owner.After), owner => Assert.Equal("part:9", owner.After));
        Assert.All(owners.CountBy(owner => owner.After), part => Assert.InRange(part.Value, 1850, 2150));
    }

    // The hash is part of the format of the log. These values come from an independent implementation.
    [Theory]
    [InlineData("order/42", 9, "part:7")]
    [InlineData("order/42/a/b", 9, "part:3")]
    [InlineData("order/42/c", 64, "part:3")]
    [InlineData("order/ü", 27, "part:9")]
    public void A_key_always_hashes_to_the_same_part(string key, int parts, string owner) =>
        Assert.Equal(owner, Home.Spread(parts, "order/", "/").OwnerOf(Bytes(key)));
}
