using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Messages;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Driver;

public sealed class HeldMessagesTests
{
    private readonly HeldMessages held = new();
    private readonly List<long> sent = [];

    [Fact]
    public void Held_messages_are_sent_in_order_once_their_write_is_durable()
    {
        Hold(sequence: 1, term: 1);
        Hold(sequence: 2, term: 2);
        Hold(sequence: 1, term: 3);
        Release(1);
        Assert.Equal([1, 3], sent);

        Release(2);
        Assert.Equal([1, 3, 2], sent);
    }

    [Fact]
    public void A_held_message_is_sent_only_once()
    {
        Hold(sequence: 1, term: 1);
        Release(1);
        Release(1);

        Assert.Equal([1], sent);
    }

    [Fact]
    public void The_queue_of_held_messages_is_bounded_and_keeps_the_newest()
    {
        for (var term = 1; term <= 100_000; term++)
        {
            Hold(sequence: 1, term);
        }

        Release(1);
        Assert.InRange(sent.Count, HeldMessages.MaxCount / 2, HeldMessages.MaxCount);
        Assert.Equal(100_000, sent[^1]);
    }

    private void Hold(long sequence, long term) => held.Hold(sequence, ServerUnderTest.Node(2), new TimeoutNow(new Term(term)));

    private void Release(long persisted) => held.Release(persisted, (_, message) => sent.Add(message.Term.Value));
}
