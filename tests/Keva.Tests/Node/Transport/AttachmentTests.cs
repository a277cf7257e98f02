using System.Runtime.InteropServices;
using Keva.Node.Transport.Associations;
using Keva.Node.Transport.Codec;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Tests.Node.Security;
using Keva.Tests.Node.Transport.Links;

namespace Keva.Tests.Node.Transport;

public sealed class AttachmentTests
{
    private const ulong Lane = 7;

    private readonly Attachments attachments = new() { MaxBytes = 2 * Attachments.MinBytes };

    [Fact]
    public async Task Long_tails_arrive_in_arrays_of_their_own_and_in_order_with_short_messages()
    {
        using var folder = new CertificateFolder();
        await using var sender = new LinkedNode(1, folder);
        await using var receiver = new LinkedNode(2, folder);
        var lane = await sender.ConnectAsync(receiver.Target);
        byte[][] contents = [new byte[10], new byte[Attachments.MinBytes], new byte[20], new byte[3 << 20], new byte[70_000]];
        foreach (var content in contents)
        {
            new Random(content.Length).NextBytes(content);
            Assert.True(lane.TrySend(GroupId.Zero, new ClientRequest(1, content)));
        }

        foreach (var content in contents)
        {
            var arrived = ((ClientRequest)(await receiver.Inbound.NextMessage()).Message).Content;
            Assert.True(arrived.Span.SequenceEqual(content));
            Assert.True(MemoryMarshal.TryGetArray(arrived, out var segment));
            Assert.Equal(content.Length >= Attachments.MinBytes, segment.Array!.Length == content.Length);
        }
    }

    [Fact]
    public void The_attachment_of_a_lost_message_is_dropped_and_frees_its_memory()
    {
        Assert.True(attachments.TryAdd(Lane, new byte[1]) && attachments.TryAdd(Lane, new byte[2]));
        Assert.False(attachments.TryAdd(Lane + 1, new byte[3]));

        Assert.True(attachments.TryTake(new AttachmentId(Lane, 2), out var second));

        Assert.Equal(2, second.Length);
        Assert.False(attachments.TryTake(new AttachmentId(Lane, 1), out _));
        Assert.True(attachments.TryAdd(Lane, new byte[3]) && attachments.TryAdd(Lane, new byte[4]));
    }

    [Theory]
    [InlineData(Lane, 0)]
    [InlineData(Lane, 2)]
    [InlineData(Lane, long.MaxValue)]
    [InlineData(Lane + 1, 1)]
    public void A_message_never_gets_another_attachment_than_its_own(ulong lane, long number)
    {
        attachments.TryAdd(Lane, new byte[1]);

        Assert.False(attachments.TryTake(new AttachmentId(lane, number), out _));
        Assert.True(attachments.TryTake(new AttachmentId(Lane, 1), out _));
    }

    [Fact]
    public void The_last_message_of_a_lane_that_has_ended_gets_its_attachment()
    {
        attachments.TryAdd(Lane, new byte[1]);
        attachments.OnLaneEnded(Lane);
        attachments.Tick();

        Assert.IsType<ClientRequest>(new AttachedMessage(Write(new ClientRequest(5, new byte[1]))).Read(attachments)?.Message);
    }

    [Fact]
    public void Attachments_without_messages_expire_and_later_ones_keep_their_numbers()
    {
        Assert.True(attachments.TryAdd(Lane, new byte[1]) && attachments.TryAdd(Lane, new byte[2]));
        for (var tick = 0; tick < Attachments.MaxStalledTicks; tick++)
        {
            attachments.Tick();
        }

        Assert.True(attachments.TryAdd(Lane, new byte[3]));
        Assert.False(attachments.TryTake(new AttachmentId(Lane, 2), out _));
        Assert.True(attachments.TryTake(new AttachmentId(Lane, 3), out var third));
        Assert.Equal(3, third.Length);
    }

    [Fact]
    public void The_form_on_the_wire_never_changes() => Assert.Equal(
        "0700000000000000" + "0100000000000000" + "29" + "0300000000000000" + "02000000" + "0805",
        Convert.ToHexStringLower(Write(new ClientRequest(5, new byte[1]))));

    [Fact]
    public void A_message_that_is_cut_off_or_cannot_take_its_attachment_is_malformed()
    {
        var request = Write(new ClientRequest(5, new byte[1]));
        byte[][] malformed = [[], request[..16], request[..20], [.. request, 0x7a, 1, 0], Write(new RevisionReading(1))];
        foreach (var bytes in malformed)
        {
            var waiting = new Attachments();
            waiting.TryAdd(Lane, new byte[1]);
            Assert.StartsWith("malformed", new AttachedMessage(bytes).Read(waiting)!.Problem, StringComparison.Ordinal);
        }
    }

    private static byte[] Write(RaftMessage message) =>
        AttachedMessage.Write(new NodeId(3), new GroupId(2), PeerMessageCodec.Encode(message), new AttachmentId(Lane, 1));
}
