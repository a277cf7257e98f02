using System.Text;
using Keva.Node.Gateway;

namespace Keva.Tests.Node.Placement.Moves;

public sealed class MoverRetryTests
{
    /// <summary>Copying either slice takes over a minute, which is more than the mover's longest timeout.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_slice_with_a_large_stem_or_many_idempotency_records_moves_at_the_second_attempt(bool hasAnswers)
    {
        const int Writes = 6000;
        var cluster = new MovingCluster();
        cluster.Spread(parts: 1, prefix: "order/", together: "/");
        foreach (var name in Enumerable.Range(0, Writes).Select(number => FormattableString.Invariant($"order/1/{number}")))
        {
            cluster.Route(
                hasAnswers ? MovingCluster.Set("order/1/x") with { IdempotencyKey = MovingCluster.Bytes(name) } : MovingCluster.Set(name));
        }

        var before = cluster.Layout.Number;

        cluster.RunUntil(() => cluster.Layout.OwnerOf("order/1/x"u8).Length > 0);

        // The layout has changed for an announcement, a reopening, another announcement and the switch.
        Assert.Equal(before + 4, cluster.Layout.Number);
        cluster.Settle();
        Assert.Equal(hasAnswers ? 1 : Writes, cluster.Records.Length);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public void Moves_complete_although_an_overloaded_node_refuses_some_requests(int room)
    {
        var cluster = new MovingCluster();
        var keys = Enumerable.Range(10, 40).Select(number => FormattableString.Invariant($"key{number}")).ToArray();
        cluster.Route(MovingCluster.Set(keys));
        var unspread = cluster.Layout.Rules;

        cluster.Spread(parts: 5);
        SettleWithLowCapacity();
        cluster.Want(unspread);
        SettleWithLowCapacity();

        void SettleWithLowCapacity()
        {
            for (var ticks = 0; !cluster.Layout.IsSettled; ticks++)
            {
                Assert.True(ticks < 10_000, "the move never ends");
                cluster.Tick();
                for (var taken = 0; taken < room && cluster.InFlight.Count > 0; taken++)
                {
                    cluster.Deliver(0);
                }

                cluster.Refuse(new KevaFailure(KevaError.Busy, "no room"));
            }

            cluster.Settle();
            Assert.Equal(keys, cluster.Records.Select(record => Encoding.UTF8.GetString(record.KeySpan)));
        }
    }

    /// <summary>The slice takes hundreds of rounds, so no attempt to copy it gets through without a refusal.</summary>
    [Theory]
    [InlineData(1, 2)]
    [InlineData(1, 50)]
    [InlineData(3, 4)]
    [InlineData(3, 50)]
    public void A_large_slice_moves_although_the_groups_are_busy_now_and_then(int refusedInARow, int ofEvery)
    {
        const int Keys = 1000;
        var cluster = new MovingCluster();
        cluster.Spread(parts: 1, prefix: "order/", together: "/");
        cluster.Route(MovingCluster.Set([.. Enumerable.Range(0, Keys).Select(number => FormattableString.Invariant($"order/1/{number}"))]));

        for (var (ticks, requests) = (0, 0); !cluster.Layout.IsSettled; ticks++)
        {
            Assert.True(ticks < 50_000, "the move never ends");
            cluster.Tick();
            if (cluster.InFlight.Count > 0 && requests++ % ofEvery < refusedInARow)
            {
                cluster.Refuse(new KevaFailure(KevaError.Busy, "no room"));
            }

            while (cluster.InFlight.Count > 0)
            {
                cluster.Deliver(0);
            }
        }

        cluster.Settle();
        Assert.Equal(Keys, cluster.Records.Length);
    }

    [Fact]
    public void A_part_that_stays_busy_keeps_a_slice_closed_for_less_than_half_a_second()
    {
        var cluster = new MovingCluster();
        cluster.Route(MovingCluster.Set("a", "b"));
        cluster.Spread(parts: 1);
        cluster.RunUntil(() => cluster.Layout.Slice is not null);
        var closed = cluster.Layout;

        // A poll takes 20 ms.
        for (var ticks = 0; cluster.Layout.Slice is not null; ticks++)
        {
            Assert.True(ticks < 25, "the slice is still closed");
            cluster.Tick();
            while (cluster.InFlight.FindIndex(request => request.Group.Length == 0) is >= 0 and var index)
            {
                cluster.Deliver(index);
            }

            cluster.Refuse(new KevaFailure(KevaError.Busy, "no room"));
        }

        Assert.Equal(closed.OwnerOf("a"u8), cluster.Layout.OwnerOf("a"u8));
    }

    [Theory]
    [InlineData(KevaError.Busy)]
    [InlineData(KevaError.DiskFull)]
    [InlineData(KevaError.StoreFull)]
    public void A_mover_backs_off_after_a_refusal_and_still_completes_the_move(KevaError error)
    {
        const int Steps = 12;
        for (var step = 0; step < Steps; step++)
        {
            var cluster = new MovingCluster();
            cluster.Route(MovingCluster.Set("a", "b", "c", "d"));
            cluster.Spread(parts: 2);
            var ticks = 0;
            cluster.RunUntil(() => ticks++ == step);
            cluster.Tick();

            // At first, the mover may go on with other requests: it reopens the slice, or reports the obstacle.
            for (var refusals = 0; refusals < 3; refusals++)
            {
                cluster.RefuseAll(new KevaFailure(error, "refused"));
            }

            Assert.Empty(cluster.InFlight);
            cluster.Settle();
            Assert.Equal(4, cluster.Records.Length);
        }
    }
}
