using System.Globalization;
using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Transport.Associations;
using Keva.Node.Transport.Codec;
using Keva.Node.Transport.Framing;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Tests.Node.Transport;

/// <summary>
/// Pins the bytes on the wire, because nodes of different builds talk to each other. A change to golden-frames.txt is a change of the
/// protocol. If any release used the old bytes, the change needs a new protocol version.
/// </summary>
public sealed class GoldenFramesTests
{
    private const string GoldenFile = "tests/Keva.Tests/Node/Transport/golden-frames.txt";
    private const string ProtocolPage = "docs/development/PROTOCOL.md";

    [Fact]
    public void The_bytes_on_the_wire_match_the_golden_frames() =>
        Assert.Equal(
            File.ReadAllText(Repository.PathOf(GoldenFile)),
            string.Concat(AllFrames().Select(frame => $"{frame.Name}: {Hex(frame.Bytes)}\n")));

    [Fact]
    public void The_dumps_on_the_protocol_page_match_the_encoded_frames()
    {
        var frames = AllFrames().ToDictionary(frame => frame.Name, frame => frame.Bytes, StringComparer.Ordinal);
        var dumps = ReadDumps(File.ReadAllText(Repository.PathOf(ProtocolPage)));

        Assert.True(dumps.ContainsKey("greeting with preface") && dumps.ContainsKey("AppendEntriesRequest"));
        Assert.All(dumps, dump => Assert.Equal(Hex(frames[dump.Key]), Hex(dump.Value)));
    }

    [Fact]
    public void The_protocol_page_names_every_type_with_its_number()
    {
        var page = File.ReadAllText(Repository.PathOf(ProtocolPage));

        Assert.All(Enum.GetValues<FrameType>(), type => Assert.Contains($"| {(byte)type} | `{type}` |", page, StringComparison.Ordinal));
        Assert.All(
            PeerMessageCodec.Types, type => Assert.Contains($"| {type.Number} | `{type.Record.Name}` |", page, StringComparison.Ordinal));
    }

    private static IEnumerable<(string Name, byte[] Bytes)> AllFrames()
    {
        var refusal = GreetingCodec.EncodeRefusal("other cluster: 'host2' is in 'a', 'host1' in 'b'");
        return Samples.Messages
            .Select(sample => (sample.Name, Serialize(sample.Message)))
            .Prepend(("refusal with preface", Samples.HandshakeOf(FrameType.Refusal, refusal)))
            .Prepend(("greeting of a formed node with preface", GreetingOf(Samples.Formed, PeerLane.Bulk)))
            .Prepend(("greeting with preface", GreetingOf(Samples.Unformed, PeerLane.Control)));
    }

    private static byte[] Serialize(RaftMessage message) => new PeerMessageSerializer(system: null!).ToBinary(
        BundleTests.BundleOf(message));

    /// <summary>
    /// Blocks that begin with <c>```hex NAME</c>: on each line bytes in hexadecimal, then, after a <c>#</c>, what they mean.
    /// </summary>
    private static Dictionary<string, byte[]> ReadDumps(string page)
    {
        const string Opening = "```hex ";
        var dumps = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        string? name = null;
        var hex = new StringBuilder();
        foreach (var line in page.Split('\n'))
        {
            if (line.StartsWith(Opening, StringComparison.Ordinal))
            {
                name = line[Opening.Length..];
                hex.Clear();
            }
            else if (name is not null && string.Equals(line, "```", StringComparison.Ordinal))
            {
                dumps.Add(name, Convert.FromHexString(hex.ToString()));
                name = null;
            }
            else if (name is not null)
            {
                hex.Append(line.Split('#')[0].Replace(" ", "", StringComparison.Ordinal));
            }
        }

        return dumps;
    }

    private static string Hex(byte[] bytes) => Convert.ToHexString(bytes).ToLower(CultureInfo.InvariantCulture);

    // The recorded greetings have only the fields that every release sends.
    private static byte[] GreetingOf(PeerHello hello, PeerLane lane) =>
        Samples.GreetingOf(hello with { CommandVersion = CommandVersions.First }, lane);
}
