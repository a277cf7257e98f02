using Keva.Serf.Swim;

namespace Keva.Tests.Serf.Swim;

/// <summary>What is gossiped, in which order and how often.</summary>
public sealed class BroadcastQueueTests
{
    [Theory]
    [InlineData(1, 4)]
    [InlineData(9, 4)]
    [InlineData(10, 8)]
    [InlineData(99, 8)]
    [InlineData(100, 12)]
    public void The_retransmit_count_grows_with_the_cluster_size(int nodes, int times)
    {
        var queue = new BroadcastQueue(retransmitMultiplier: 4, () => nodes);
        var hasFinished = false;
        queue.Add([1], onFinished: () => hasFinished = true);

        for (var i = 0; i < times; i++)
        {
            Assert.False(hasFinished);
            Assert.Single(queue.Take(overhead: 2, budget: 100, max: 10));
        }

        Assert.True(hasFinished);
        Assert.Empty(queue.Take(overhead: 2, budget: 100, max: 10));
    }

    [Fact]
    public void Broadcasts_are_ordered_by_fewest_transmits_then_longest_then_newest()
    {
        var queue = new BroadcastQueue(retransmitMultiplier: 4, () => 1);
        queue.Add([1]);
        queue.Take(0, 100, 10);
        queue.Add([2]);
        queue.Add([3, 3]);
        queue.Add([4]);

        Assert.Equal([3, 4, 2, 1], queue.Take(0, 100, 10).Select(message => message[0]));
    }

    [Fact]
    public void A_broadcast_over_the_byte_budget_is_skipped_for_a_smaller_broadcast()
    {
        var queue = new BroadcastQueue(retransmitMultiplier: 4, () => 1);
        queue.Add(new byte[50]);
        queue.Add([1]);

        Assert.Equal([1], Assert.Single(queue.Take(overhead: 2, budget: 40, max: 10)));
        Assert.Equal(2, queue.Count);
    }

    [Fact]
    public void A_newer_message_about_a_subject_replaces_the_older()
    {
        var queue = new BroadcastQueue(retransmitMultiplier: 4, () => 1);
        var wasReplaced = false;
        queue.Add([1], "node", () => wasReplaced = true);
        queue.Add([2], "node");
        queue.Add([3], "other");

        Assert.True(wasReplaced);
        Assert.Equal([3, 2], queue.Take(0, 100, 10).Select(message => message[0]));
    }

    [Fact]
    public void Pruning_drops_the_most_transmitted_broadcasts()
    {
        var queue = new BroadcastQueue(retransmitMultiplier: 4, () => 1);
        queue.Add([1], "old");
        queue.Take(0, 100, 10);
        queue.Add([2]);

        queue.Prune(max: 1);
        queue.Add([3], "old");

        Assert.Equal([3, 2], queue.Take(0, 100, 10).Select(message => message[0]));
    }
}
