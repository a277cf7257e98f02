using Google.Protobuf;
using Keva.Node.Contracts;
using Keva.Node.Transport.Codec;
using Wire = Keva.Node.Transport.Wire;

namespace Keva.Tests.Node.Transport;

public sealed class GreetingCodecTests
{
    [Theory]
    [InlineData(PeerLane.Control)]
    [InlineData(PeerLane.Bulk)]
    [InlineData(PeerLane.Actors)]
    internal void A_handshake_round_trips(PeerLane lane)
    {
        foreach (var hello in new[] { Samples.Unformed, Samples.Formed })
        {
            var body = GreetingCodec.Encode(hello, lane);

            Assert.True(GreetingCodec.TryDecode(body, out var decoded, out var decodedLane, out var problem), problem);

            Assert.Equal(hello, decoded);
            Assert.Equal(lane, decodedLane);
        }
    }

    [Theory]
    [InlineData(1, null, true)]
    [InlineData(1, 1, true)]
    [InlineData(1, 2, false)]
    [InlineData(12, null, true)]
    [InlineData(12, 12, true)]
    [InlineData(12, 13, false)]
    public void A_handshake_is_refused_if_it_requests_a_command_version_that_its_sender_lacks(int known, int? wanted, bool isValid)
    {
        var sent = Samples.Unformed with { CommandVersion = known, WantedCommandVersion = wanted };

        Assert.Equal(isValid, GreetingCodec.TryDecode(GreetingCodec.Encode(sent, PeerLane.Control), out var received, out _, out _));
        Assert.Equal(isValid ? sent : null, received);
    }

    [Fact]
    public void A_handshake_may_contain_unknown_fields()
    {
        byte[] body = [.. GreetingCodec.Encode(Samples.Formed, PeerLane.Control), (15 << 3) | 0, 1];

        Assert.True(GreetingCodec.TryDecode(body, out var hello, out _, out var problem), problem);

        Assert.Equal(Samples.Formed, hello);
    }

    [Fact]
    public void Every_defect_of_a_handshake_is_named()
    {
        AssertRefused("cluster name is missing", wire => wire.ClusterName = "");
        AssertRefused("node name is missing", wire => wire.Name = "");
        AssertRefused("node id is missing", wire => wire.NodeId = 0);
        AssertRefused("lane", wire => wire.Lane = Wire.Lane.Unspecified);
        AssertRefused("lane", wire => wire.Lane = (Wire.Lane)7);
        AssertRefused("node name is longer than 255 bytes", wire => wire.Name = new string('é', 128));
        AssertRefused("peer address is longer", wire => wire.PeerAddress = new string('a', 301));
        AssertRefused("software version has characters", wire => wire.SoftwareVersion = "\u001b[31m");
        AssertRefused("HTTP address has characters", wire => wire.HttpAddress = "a\nb");
        AssertRefused("configuration", wire => wire.FirstConfiguration = ByteString.CopyFromUtf8("x"));
        AssertRefused("configuration", wire => wire.FirstConfiguration = ByteString.Empty);
    }

    [Fact]
    public void Text_that_is_not_UTF8_is_refused()
    {
        var body = GreetingCodec.Encode(Samples.Unformed, PeerLane.Control);
        body[body.AsSpan().IndexOf("host1"u8)] = 0xff;

        Assert.False(GreetingCodec.TryDecode(body, out _, out _, out _));
    }

    [Fact]
    public void Decoding_a_refusal_replaces_control_characters_and_limits_the_length()
    {
        Assert.Equal("other cluster", GreetingCodec.DecodeRefusal(GreetingCodec.EncodeRefusal("other cluster")));

        var hostile = new Wire.Refusal { Reason = "a\u001b[2J\r\nb" + new string('x', 5000) }.ToByteArray();
        var reason = GreetingCodec.DecodeRefusal(hostile);
        Assert.StartsWith("a?[2J??b", reason, StringComparison.Ordinal);
        Assert.InRange(reason.Length, 1, 1000);
        Assert.Equal("for an unreadable reason", GreetingCodec.DecodeRefusal([0xff]));
    }

    [Fact]
    public void Truncating_a_long_refusal_never_splits_a_surrogate_pair()
    {
        var reason = "a" + string.Concat(Enumerable.Repeat("🗝", 600)); // the cut falls inside a surrogate pair

        var read = GreetingCodec.DecodeRefusal(GreetingCodec.EncodeRefusal(reason));

        Assert.Equal(reason[..999], read);
    }

    private static void AssertRefused(string expectedProblem, Action<Wire.Greeting> corrupt)
    {
        var wire = Wire.Greeting.Parser.ParseFrom(GreetingCodec.Encode(Samples.Formed, PeerLane.Bulk));
        corrupt(wire);

        Assert.False(GreetingCodec.TryDecode(wire.ToByteArray(), out var hello, out _, out var problem));
        Assert.Null(hello);
        Assert.Contains(expectedProblem, problem, StringComparison.Ordinal);
    }
}
