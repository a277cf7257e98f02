using Keva.Node.Dispatch;
using Keva.Node.Transport.Associations;

namespace Keva.Tests.Node.Transport;

/// <summary>The queue of outgoing messages for a peer.</summary>
public sealed class SendQueueTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task The_reader_gets_all_payloads_of_one_actor_turn_as_one_batch()
    {
        var queue = new SendQueue();
        var taken = TakeAllAsync(queue);
        Begin(queue, payloads: 3);
        queue.Complete();

        Assert.Equal([3], await taken.WaitAsync(Deadline));
        Assert.False(queue.TryAdd(Payload));
    }

    [Fact]
    public async Task The_queue_delivers_payloads_added_outside_an_actor_turn()
    {
        var queue = new SendQueue();
        queue.TryAdd(Payload);
        var taken = TakeAllAsync(queue);
        queue.TryAdd(Payload);
        queue.Complete();
        Assert.Equal(2, (await taken.WaitAsync(Deadline)).Sum());
    }

    [Fact]
    public async Task Concurrent_writers_lose_no_payload()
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

    private static readonly OutgoingFrame Payload = new(new byte[3]);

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
