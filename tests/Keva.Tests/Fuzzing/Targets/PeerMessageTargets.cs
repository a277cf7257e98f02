using Google.Protobuf;
using Keva.Node.Contracts;
using Keva.Node.Transport;
using Keva.Node.Transport.Associations;
using Keva.Node.Transport.Codec;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Fuzzing.Grammars;
using Keva.Tests.Node.Transport;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>What nodes tell each other: a target for each type.</summary>
internal static class PeerMessageTargets
{
    // The prefix of a message: its sender and its group.
    private static readonly byte[] Sender = [.. BitConverter.GetBytes(Samples.Host1.Id.Value), 0, 0, 0, 0];

    public static IEnumerable<FuzzTarget> All() =>
    [
        Handshake(),
        Refusal(),
        new FuzzTarget("peer bundle", ReadBundle, () => [PeerMessageSerializer.WriteBundle(BundleTests.BundleOf(BundleTests.Messages))])
        {
            Covers = ["PeerMessageSerializer.ReadBundle"],
            Limits = new FuzzLimits { BytesPerByte = 128 },
        },
        Attached(),
        .. PeerMessageCodec.Types.Select(type => Message(type.Number)),
    ];

    private static FuzzTarget Attached()
    {
        var id = new AttachmentId(Lane: 7, Number: 1);
        var request = PeerMessageCodec.Encode(new Keva.Raft.Messages.ClientRequest(5, new byte[3]));
        return new FuzzTarget("peer message with attachment", Read, () => [AttachedMessage.Write(Samples.Host1.Id, default, request, id)])
        {
            Covers = ["AttachedMessage.Read"],
        };

        FuzzOutcome Read(byte[] input, FuzzMeter meter)
        {
            var attachments = new Attachments();
            attachments.TryAdd(id.Lane, request.Tail);
            using (meter.Measure())
            {
                var incoming = new AttachedMessage(input).Read(attachments);
                return incoming?.Message is null ? FuzzOutcome.Refused(incoming?.Problem ?? "no such attachment") : FuzzOutcome.Accepted;
            }
        }
    }

    private static FuzzTarget Handshake()
    {
        byte[][] corpus =
        [
            GreetingCodec.Encode(Samples.Unformed, PeerLane.Control), GreetingCodec.Encode(Samples.Formed, PeerLane.Bulk),
            GreetingCodec.Encode(Samples.Unformed with { ClusterName = "ключ🗝", HttpAddress = "" }, PeerLane.Bulk),
        ];
        return new FuzzTarget("peer greeting", ReadHandshake, () => corpus)
        {
            Covers = ["GreetingCodec.TryDecode"],
            Generate = random => ProtobufMutator.Do(random.Pick(corpus), random),
        };
    }

    private static FuzzTarget Refusal()
    {
        byte[][] corpus = [GreetingCodec.EncodeRefusal("other cluster"), GreetingCodec.EncodeRefusal("ключ 🗝"), []];
        return new FuzzTarget("peer refusal", ReadRefusal, () => corpus)
        {
            Covers = ["GreetingCodec.DecodeRefusal"],
            Generate = random => ProtobufMutator.Do(random.OneIn(20) ? LongRefusal(random) : random.Pick(corpus), random),
        };
    }

    /// <summary>A refusal long enough to be truncated. The cut may fall anywhere in a character of several bytes or UTF-16 units.</summary>
    private static byte[] LongRefusal(FuzzRandom random) =>
        new Keva.Node.Transport.Wire.Refusal
        {
            Reason = new string('a', random.Below(4)) + string.Concat(Enumerable.Repeat("🗝", 600)),
        }
            .ToByteArray();

    private static FuzzTarget Message(byte type)
    {
        var corpus = Samples.Messages
            .Where(sample => Samples.TypeOf(sample.Message) == type)
            .Select(sample => Samples.BodyOf(sample.Message))
            .ToList();
        var name = PeerMessageCodec.NameOf(type);
        return new FuzzTarget($"peer message {name}", (input, meter) => ReadMessage(type, input, meter), () => corpus)
        {
            Covers =
            [
                "PeerMessageSerializer.Read", "PeerMessageCodec.TryDecode", "PeerMessageType.Decode", "Plain`2.Decode", "WithTail`2.Decode",
                "TailField.TrySplit", "EntryBatch.TryDecode",
            ],
            Generate = random => random.OneIn(50) ? EmptyFields(random) : ProtobufMutator.Do(random.Pick(corpus), random),
            Tries = 2_500,
        };
    }

    // Two bytes are the shortest form of a nested message.
    private static byte[] EmptyFields(FuzzRandom random) =>
        [.. Enumerable.Repeat<byte[]>([(byte)((random.Between(1, 5) << 3) | 2), 0], random.Below(10_000)).SelectMany(field => field)];

    private static FuzzOutcome ReadHandshake(byte[] input, FuzzMeter meter)
    {
        PeerHello? hello;
        PeerLane lane;
        string problem;
        using (meter.Measure())
        {
            GreetingCodec.TryDecode(input, out hello, out lane, out problem);
        }

        if (hello is null)
        {
            FuzzCheck.That(problem.Length > 0, "a refusal has a reason");
            return FuzzOutcome.Refused(problem);
        }

        var again = GreetingCodec.Encode(hello, lane);
        FuzzCheck.That(GreetingCodec.TryDecode(again, out var same, out var sameLane, out _), "a greeting can be read again");
        FuzzCheck.That(same == hello && sameLane == lane, "a greeting reads back as it was written");
        foreach (var text in (string[])[hello.ClusterName, hello.Name, hello.PeerAddress, hello.HttpAddress, hello.SoftwareVersion])
        {
            FuzzCheck.That(!text.Any(char.IsControl), "what a peer says of itself cannot steer a terminal");
        }

        // A refusal goes back to the peer, and quotes text from the peer's handshake.
        var own = Samples.Formed;
        if (HelloPolicy.WhyRefused(own, own.FirstConfiguration, _ => hello.PeerAddress, hello) is { } refusal)
        {
            FuzzCheck.Same(refusal, GreetingCodec.DecodeRefusal(GreetingCodec.EncodeRefusal(refusal)), "a reason arrives whole");
        }

        return FuzzOutcome.AcceptedAs(hello.FirstConfiguration is null ? "unformed" : "formed");
    }

    private static FuzzOutcome ReadRefusal(byte[] input, FuzzMeter meter)
    {
        string reason;
        using (meter.Measure())
        {
            reason = GreetingCodec.DecodeRefusal(input);
        }

        FuzzCheck.That(!reason.Any(char.IsControl), "a reason cannot steer a terminal");
        FuzzCheck.Same(reason, GreetingCodec.DecodeRefusal(GreetingCodec.EncodeRefusal(reason)), "a reason reads back as it was written");
        return reason.StartsWith("for an unreadable", StringComparison.Ordinal) ? FuzzOutcome.Refused(reason) : FuzzOutcome.Accepted;
    }

    private static FuzzOutcome ReadBundle(byte[] input, FuzzMeter meter)
    {
        List<IncomingPeerMessage> messages;
        using (meter.Measure())
        {
            messages = PeerMessageSerializer.ReadBundle(input);
        }

        FuzzCheck.That(messages.SkipLast(1).All(one => one.Message is not null), "reading ends at the first malformed message");
        return messages[^1].Message is null ? FuzzOutcome.Refused(messages[^1].Problem) : FuzzOutcome.Accepted;
    }

    private static FuzzOutcome ReadMessage(byte type, byte[] input, FuzzMeter meter)
    {
        byte[] serialized = [.. Sender, .. input];
        IncomingPeerMessage incoming;
        using (meter.Measure())
        {
            incoming = PeerMessageSerializer.Read(type, serialized);
        }

        var (from, _, message, problem) = incoming;
        FuzzCheck.That(from == Samples.Host1.Id, "whoever sent it is named, whatever it says");

        if (message is null)
        {
            FuzzCheck.That(problem.Length > 0, "a refusal has a reason");
            return FuzzOutcome.Refused(problem);
        }

        FuzzCheck.That(Samples.TypeOf(message) == type, "a message is of the type of its frame");
        FuzzCheck.Same(input, Samples.BodyOf(message), "a message has one form on the wire");
        FuzzCheck.That(PeerMessageCodec.TryDecode(type, Samples.BodyOf(message), out var again, out _), "a message can be read again");
        Samples.AssertSame(message, again!);
        return FuzzOutcome.Accepted;
    }
}
