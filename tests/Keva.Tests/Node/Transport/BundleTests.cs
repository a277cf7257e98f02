using Keva.Node.Transport.Associations;
using Keva.Node.Transport.Codec;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Transport;

/// <summary>Messages to the same node pass through Akka.Remote together.</summary>
public sealed class BundleTests
{
    internal static readonly RaftMessage[] Messages = [new CommitNotice(new Term(3), new LogIndex(9)), new ClientRequest(5, new byte[2])];

    /// <summary>The groups of the messages count up from 258.</summary>
    internal static OutgoingBundle BundleOf(params RaftMessage[] messages)
    {
        var (bundle, group) = (new OutgoingBundle(Samples.Host1.Id, _ => { }), 0x0102U);
        Assert.All(messages, message => Assert.True(TryAdd(bundle, group++, message)));
        return bundle;
    }

    [Fact]
    public void A_bundle_encodes_to_the_golden_bytes_and_keeps_the_message_order()
    {
        var bytes = PeerMessageSerializer.WriteBundle(BundleOf(Messages));

        var read = PeerMessageSerializer.ReadBundle(bytes);

        Assert.Equal("1111111111111111" + "0201000020040008031009" + "0301000029060008057A020000", Convert.ToHexString(bytes));
        Assert.Equal([258U, 259U], read.Select(one => one.Group.Value));
        Assert.All(read, (one, index) => Samples.AssertSame(Messages[index], one.Message!));
    }

    [Fact]
    public void A_bundle_accepts_no_more_messages_once_it_is_serialized_or_full()
    {
        var (serialized, full) = (BundleOf(Messages), BundleOf(Messages));
        PeerMessageSerializer.WriteBundle(serialized);

        Assert.False(TryAdd(serialized, 0, Messages[0]));
        Assert.False(TryAdd(full, 0, new ClientRequest(1, new byte[OutgoingBundle.MaxBytes])));
        Assert.False(TryAdd(full, 0, Messages[0]));
    }

    private static bool TryAdd(OutgoingBundle bundle, uint group, RaftMessage message)
    {
        var encoded = PeerMessageCodec.Encode(message);
        return bundle.TryAdd(new GroupId(group), encoded, (int)encoded.Length);
    }
}
