using Keva.Node.Transport.Associations;

namespace Keva.Tests.Node.Transport.Links;

public sealed class LaneLedgerTests
{
    [Fact]
    public void Each_payload_arrives_once_and_in_order_however_often_the_lane_moves()
    {
        var random = new Random(1);
        var (sender, receiver) = (new LaneLedger(), new LaneLedger());
        var wire = new Queue<ReadOnlyMemory<byte>>();
        var (sent, delivered) = (0, 0);
        while (delivered < 10_000)
        {
            switch (random.Next(10))
            {
                case 0:
                    var (before, payloads) = sender.Unacknowledged();
                    wire = new Queue<ReadOnlyMemory<byte>>(payloads.Select(frame => frame.Body));
                    Assert.True(receiver.OnResumed(before));
                    break;
                case 1:
                    Assert.True(sender.OnAcknowledged(receiver.Received));
                    break;
                case 2 or 3:
                    wire.Enqueue(BitConverter.GetBytes(sent));
                    sender.OnSending(new OutgoingFrame(BitConverter.GetBytes(sent++)));
                    break;
                case > 3 when wire.TryDequeue(out var payload) && receiver.OnArrived(payload.Length, out _):
                    Assert.Equal(delivered++, BitConverter.ToInt32(payload.Span));
                    break;
            }
        }
    }

    [Fact]
    public void A_lane_stalls_only_while_payloads_wait_and_no_acknowledgement_comes()
    {
        var ledger = new LaneLedger();
        Assert.Equal(0, ledger.Tick());
        ledger.OnSending(new OutgoingFrame(new byte[10]));
        Assert.Equal((1, 2), (ledger.Tick(), ledger.Tick()));
        ledger.OnAcknowledged(0);
        Assert.Equal(1, ledger.Tick());
        ledger.OnAcknowledged(1);
        Assert.Equal((0, 0L), (ledger.Tick(), ledger.KeptBytes));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    [InlineData(long.MinValue)]
    [InlineData(long.MaxValue)]
    public void An_impossible_count_is_refused(long count)
    {
        Assert.False(new LaneLedger().OnAcknowledged(count));
        Assert.False(new LaneLedger().OnResumed(count));
    }
}
