using Keva.Node.Base.Dispatch;
using Keva.Node.Platform.Remoting.Associations;

namespace Keva.Tests.Remoting;

/// <summary>The queue of outgoing messages for a peer.</summary>
public sealed class SendQueueTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Who_waits_goes_on_after_the_turn_with_all_that_it_added()
    {
        var queue = new SendQueue();
        var taken = TakeAllAsync(queue);
        Begin(queue, payloads: 3);
        queue.Complete();

        Assert.Equal([3], await taken.WaitAsync(Deadline));
        Assert.False(queue.TryAdd(Payload));
    }

    [Fact]
    public async Task What_was_added_before_anybody_waited_or_outside_of_a_turn_is_not_missed()
    {
        var queue = new SendQueue();
        queue.TryAdd(Payload);
        var taken = TakeAllAsync(queue);
        queue.TryAdd(Payload);
        queue.Complete();
        Assert.Equal(2, (await taken.WaitAsync(Deadline)).Sum());
    }

    [Fact]
    public async Task Nothing_is_lost_however_many_add_at_the_same_time()
    {
        const int Each = 20_000;
        var queue = new SendQueue();
        var taken = Task.Run(() => TakeAllAsync(queue));
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(() =>
        {
            for (var i = 0; i < Each / 2; i++)
            {
                queue.TryAdd(Payload);
                Begin(queue, payloads: 1);
            }
        })));
        queue.Complete();
        Assert.Equal(4 * Each, (await taken.WaitAsync(Deadline)).Sum());
    }

    private static readonly ReadOnlyMemory<byte> Payload = new byte[3];

    private static void Begin(SendQueue queue, int payloads)
    {
        using (Turns.BeginTurn())
        {
            for (var i = 0; i < payloads; i++)
            {
                queue.TryAdd(Payload);
            }
        }
    }

    /// <summary>Empties the queue, and returns the size of each batch.</summary>
    private static async Task<List<int>> TakeAllAsync(SendQueue queue)
    {
        var batches = new List<int>();
        while (await queue.WaitAsync())
        {
            var count = 0;
            while (queue.TryTake(out _))
            {
                count++;
            }

            batches.Add(count);
        }

        return batches;
    }
}
