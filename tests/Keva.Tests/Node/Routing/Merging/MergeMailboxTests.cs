using Akka.Actor;
using Keva.Node.Dispatch;
using Keva.Node.Routing.Merging;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Tests.Node.Routing.Merging;

public sealed class MergeMailboxTests
{
    [Theory]
    [InlineData(10)]
    [InlineData(1_000)]
    [InlineData(60_000)]
    public void The_mailbox_accepts_at_most_one_batch_beyond_its_byte_limit(int keyBytes)
    {
        const int Limit = 10_000;
        var sent = new List<SubscriptionEvent>();
        var mailbox = new MergeMailbox(new ReplyRef(null!, message => sent.Add((SubscriptionEvent)message)), Limit);
        Subscription[] groups = [.. Enumerable.Range(0, 3).Select(_ => new Subscription(null!, null!, ActorRefs.Nobody, mailbox))];
        var change = new KeyChange(KeyChangeKind.Deleted, 1, KeyValueRecord.KeyOnly(new byte[keyBytes]));
        var batch = new KeyChanges([change], 1);

        var accepted = Enumerable.Range(0, Limit).Count(number => groups[number % groups.Length].TryWrite(batch));

        Assert.Equal((Limit / change.Bytes) + 1, accepted);
        Assert.Equal(accepted, sent.Count);
        sent.ForEach(mailbox.OnTaken);
        Assert.True(groups[0].TryWrite(batch));
    }
}
