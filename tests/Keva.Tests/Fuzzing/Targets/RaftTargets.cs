using System.Buffers.Binary;
using System.Text;
using Keva.Raft;
using Keva.Raft.History;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Journal.Support;
using Keva.Tests.Node.Transport;
using JournalSamples = Keva.Tests.Journal.Support.Samples;
using TransportSamples = Keva.Tests.Node.Transport.Samples;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>Encodings that the journal and peer messages share: runs of entries, configurations, ids.</summary>
internal static class RaftTargets
{
    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("entry batch", ReadBatch, BatchCorpus)
        {
            Covers = ["EntryBatchCodec.TryDecode", "EntryBatch.TryDecode"],
            Tries = 20_000,
        },
        new FuzzTarget("cluster configuration", ReadConfiguration, ConfigurationCorpus)
        {
            Covers = ["ClusterConfigurationCodec.TryDecode"],
            Generate = LargeConfiguration,
        },
        new FuzzTarget("terms of a history", ReadTerms, TermsCorpus) { Covers = ["TermHistory.Decode"] },
        new FuzzTarget("node id", ReadNodeId, () => ["00000000000000c1"u8.ToArray(), "ffffffffffffffff"u8.ToArray(), "0x1"u8.ToArray()])
        {
            Covers = ["NodeId.TryParse"],
            Tries = 20_000,
        },
    ];

    private static IEnumerable<byte[]> BatchCorpus() =>
    [
        JournalSamples.Batch(1, 3, 1).Encoded.ToArray(),
        JournalSamples.Batch(1000, 1, 7).Encoded.ToArray(),
        EntryBatch.Empty.Encoded.ToArray(),
        JournalSamples.Batch(long.MaxValue - 3, 2, long.MaxValue).Encoded.ToArray(),
        new EntryBatch([.. Enumerable.Range(1, 500).Select(index => TransportSamples.Command(index, 1, default))]).Encoded.ToArray(),
    ];

    private static FuzzOutcome ReadBatch(byte[] input, FuzzMeter meter)
    {
        bool isBatch;
        EntryBatch batch;
        using (meter.Measure())
        {
            isBatch = EntryBatch.TryDecode(input, out batch);
        }

        FuzzCheck.That(isBatch == EntryBatchCodec.TryDecode(input, out var entries), "there is one opinion on a batch");
        if (!isBatch)
        {
            return FuzzOutcome.Refused("");
        }

        FuzzCheck.That(batch.Count == entries.Length, "there is one opinion on a batch");
        FuzzCheck.Same(input, EntryBatchCodec.Encode(entries).Span, "a batch has one form");
        return FuzzOutcome.AcceptedAs(batch.IsEmpty ? "empty" : "");
    }

    private static IEnumerable<byte[]> ConfigurationCorpus()
    {
        var (one, two) = (TransportSamples.Host1, TransportSamples.Host2);
        var learner = new RaftMember(new NodeId(7), "", "ключ:1", "");
        ClusterConfiguration[] configurations =
        [
            ClusterConfiguration.Empty, TransportSamples.Configuration, ClusterConfiguration.OfVoters([one]),
            ClusterConfiguration.Create([one, two, learner], [one.Id], [two.Id, one.Id], [learner.Id]),
            ClusterConfiguration.Create(
                [one], [one.Id], actors: new ActorCluster(new NodeRun(one.Id, 7), [new NodeRun(learner.Id, 8), new NodeRun(two.Id, 9)])),
        ];
        return configurations.Select(configuration => ClusterConfigurationCodec.Encode(configuration).ToArray());
    }

    /// <summary>As many members per byte as possible: without names, each with one or two roles.</summary>
    private static byte[] LargeConfiguration(FuzzRandom random)
    {
        const int MemberBytes = 15;
        var count = random.OneIn(100) ? (FuzzMutator.MaxInput / MemberBytes) - 1 : random.Below(20);
        var bytes = new byte[3 + count * MemberBytes];
        bytes[0] = 1;
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(1), (ushort)count);
        for (var i = 0; i < count; i++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(3 + i * MemberBytes), i + 1);
            bytes[3 + i * MemberBytes + 8] = (byte)random.Pick([1, 2, 3, 4]);
        }

        return bytes;
    }

    private static FuzzOutcome ReadConfiguration(byte[] input, FuzzMeter meter)
    {
        bool isConfiguration;
        ClusterConfiguration configuration;
        using (meter.Measure())
        {
            isConfiguration = ClusterConfigurationCodec.TryDecode(input, out configuration);
        }

        if (!isConfiguration)
        {
            return FuzzOutcome.Refused("");
        }

        FuzzCheck.Same(input, ClusterConfigurationCodec.Encode(configuration).Span, "a configuration has one form");
        return FuzzOutcome.AcceptedAs(configuration.IsJoint ? "joint" : configuration.Members.IsEmpty ? "empty" : "");
    }

    private static IEnumerable<byte[]> TermsCorpus() =>
    [
        TermHistory.Empty.Encode(),
        TermHistory.Empty.Begin(new(new LogIndex(4), new Term(2)), TermHistory.FirstEntry(new(new LogIndex(5), new Term(3)), 7)).Encode(),
    ];

    private static FuzzOutcome ReadTerms(byte[] input, FuzzMeter meter)
    {
        TermHistory? terms;
        using (meter.Measure())
        {
            terms = TermHistory.Decode(input);
        }

        if (terms is null)
        {
            return FuzzOutcome.Refused("");
        }

        FuzzCheck.Same(input, terms.Encode(), "a history has one form");
        FuzzCheck.That(TermHistory.Decode(terms.Through(new(new LogIndex(5), new Term(3))).Encode()) is not null, "it stays valid");
        return FuzzOutcome.Accepted;
    }

    private static FuzzOutcome ReadNodeId(byte[] input, FuzzMeter meter)
    {
        var text = Encoding.Latin1.GetString(input);
        bool isId;
        NodeId id;
        using (meter.Measure())
        {
            isId = NodeId.TryParse(text, out id);
        }

        if (!isId)
        {
            return FuzzOutcome.Refused("");
        }

        FuzzCheck.Same(text.ToLowerInvariant(), id.ToString(), "an id has one form, apart from case");
        return FuzzOutcome.Accepted;
    }
}
