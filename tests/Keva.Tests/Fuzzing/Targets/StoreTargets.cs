using System.Buffers.Binary;
using System.Globalization;
using Keva.Journal.Checkpoints;
using Keva.Node.Group.Snapshots;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Store;
using Keva.Store.Checkpoints;
using Keva.Store.Commands;
using Keva.Store.Ranges;
using Keva.Store.Snapshots;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Node.Transport;
using Keva.Tests.Store;
using TransportSamples = Keva.Tests.Node.Transport.Samples;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>Commands in the log, and snapshots on their way to a follower.</summary>
internal static class StoreTargets
{
    private const int ChunkBytes = 200;

    private static readonly StateMachine Sample = FilledState();
    private static readonly byte[] SampleHeader = SnapshotChunkCodec.EncodeHeader(Sample.Describe());
    private static readonly List<byte[]> SampleChunks = ChunksOf(Sample);

    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("store command", ReadCommand, CommandCorpus)
        {
            Covers =
            [
                "CommandCodec.TryReadEnvelope", "CommandCodec.TryReadSet", "CommandCodec.TryReadDelete", "CommandCodec.TryReadTransaction",
                "CommandCodec.TryReadEndDue", "TransactionCodec.TryRead", "CommandCodec.IsWellFormed", "CommandCodec.ReadRanges",
                "RangeTransactionCodec.Read", "CommandCodec.ReadAdvance", "CommandTrailer.Read",
            ],
            Tries = 20_000,
        },
        new FuzzTarget("snapshot header", ReadHeader, () => [SampleHeader, SnapshotChunkCodec.EncodeHeader(default)])
        {
            Covers = ["SnapshotChunkCodec.TryReadHeader"],
            Tries = 20_000,
        },
        new FuzzTarget("snapshot records", ReadRecords, () => SampleChunks)
        {
            Covers = ["SnapshotChunkCodec.TryReadRecords", "SnapshotChunkCodec.TryReadRecord", "Lifetime.Read"],
            Tries = 20_000,
        },
        new FuzzTarget("snapshot", ReadSnapshot, SnapshotCorpus)
        {
            Covers = ["IncomingSnapshot.AddChunk", "Varint.Read"],
            Repair = RepairHash,
        },
    ];

    private static StateMachine FilledState()
    {
        var replica = new StoreReplica();
        var random = new Random(3700);
        for (var i = 0; i < 60; i++)
        {
            replica.ApplyRandom(random, "mixed");
        }

        return replica.Machine;
    }

    private static List<byte[]> ChunksOf(StateMachine state)
    {
        var chunks = new List<byte[]>();
        var writer = new SnapshotChunkWriter(ChunkBytes);
        foreach (var record in state.From(default))
        {
            if (!writer.TryAdd(record.View))
            {
                chunks.Add(writer.Take().ToArray());
                writer.TryAdd(record.View);
            }
        }

        chunks.Add(writer.Take().ToArray());
        return chunks;
    }

    private static IEnumerable<byte[]> CommandCorpus() =>
    [
        CommandCodec.Encode(new ProposalOrigin(5, 1), new SetCommand("key"u8.ToArray(), "value"u8.ToArray())),
        CommandCodec.Encode(new ProposalOrigin(5, 2), new SetCommand("k"u8.ToArray(), default)),
        CommandCodec.Encode(new ProposalOrigin(ulong.MaxValue, ulong.MaxValue), new DeleteCommand("key"u8.ToArray())),
        new Transaction(
            [
                Condition.RevisionIs("a"u8.ToArray(), 0),
                Condition.Exists("b"u8.ToArray()),
                Condition.ValueIs("c"u8.ToArray(), "v"u8.ToArray()),
            ],
            [TransactionStep.Set("a"u8.ToArray(), "v"u8.ToArray()), TransactionStep.Delete("a"u8.ToArray())],
            [TransactionStep.Get("a"u8.ToArray()), TransactionStep.Set("b"u8.ToArray(), default)]).Encode(new ProposalOrigin(5, 3)),
        (Transaction.Of(TransactionStep.Set("a"u8.ToArray(), "v"u8.ToArray()) with { TimeToLive = 1_000, Session = 1 }) with
        {
            IdempotencyKey = "i"u8.ToArray(),
            Time = 5,
        })
            .Encode(new ProposalOrigin(5, 4)),
        Transaction.Of(TransactionStep.CreateSpace("a/"u8.ToArray(), "c"u8.ToArray())).Encode(new ProposalOrigin(5, 5)),
        new Transaction([], [TransactionStep.Set("n"u8.ToArray(), "-7"u8.ToArray()), TransactionStep.Increment("n"u8.ToArray(), 1)], [])
            .Encode(new ProposalOrigin(5, 6)),
        (Transaction.Of(TransactionStep.Delete("a"u8.ToArray())) with { IdempotencyKey = "i"u8.ToArray(), Time = 5, Author = "shop" })
            .Encode(new ProposalOrigin(5, 7)),
        new EndDueCommand(5).Encode(default),
        new AdvanceCommand(500).Encode(default),
        new RangeTransaction(
            [Condition.Compare("a"u8.ToArray(), CompareTarget.Version, CompareOperator.Less, 1)],
            [
                new RangeStep.Put("a"u8.ToArray(), "v"u8.ToArray()),
                new RangeStep.Get(KeyInterval.ForPrefix("a"u8.ToArray())) { SortBy = SortTarget.Value, Limit = 1 },
                new RangeStep.Nested(RangeTransaction.Of(new RangeStep.Delete(KeyInterval.ForKey("a"u8.ToArray()), ReturnsPrevious: true))),
            ],
            [new RangeStep.KeysOfLease(1)]).Encode(new ProposalOrigin(5, 7)),
    ];

    private static FuzzOutcome ReadCommand(byte[] input, FuzzMeter meter)
    {
        bool isWellFormed;
        CommandEnvelope envelope;
        using (meter.Measure())
        {
            isWellFormed = CommandCodec.IsWellFormed(input);
            CommandCodec.TryReadEnvelope(input, out envelope);
        }

        if (!isWellFormed)
        {
            return FuzzOutcome.Refused(envelope.Kind.ToString());
        }

        byte[] again;
        if (envelope.Kind == CommandKind.Set)
        {
            FuzzCheck.That(CommandCodec.TryReadSet(envelope.Body, out var set), "what is well-formed can be read");
            again = CommandCodec.Encode(envelope.Origin, set);
        }
        else if (envelope.Kind.IsTransaction())
        {
            FuzzCheck.That(CommandCodec.TryReadTransaction(envelope, out var transaction), "what is well-formed can be read");
            again = transaction!.Encode(envelope.Origin);
        }
        else if (envelope.Kind.IsRangeTransaction())
        {
            again = CommandCodec.WithTime(CommandCodec.ReadRanges(envelope, out var time)!.Encode(envelope.Origin), time).ToArray();
        }
        else if (envelope.Kind == CommandKind.EndDue)
        {
            FuzzCheck.That(CommandCodec.TryReadEndDue(envelope.Body, out var due), "what is well-formed can be read");
            again = due.Encode(envelope.Origin);
        }
        else if (CommandCodec.ReadAdvance(input) is { } advance)
        {
            again = advance.Encode(envelope.Origin);
        }
        else
        {
            FuzzCheck.That(CommandCodec.TryReadDelete(envelope.Body, out var delete), "what is well-formed can be read");
            again = CommandCodec.Encode(envelope.Origin, delete);
        }

        if (envelope.UsesFastHash)
        {
            CommandCodec.UseFastHash(again);
        }

        if (envelope.DropsRepeatsFirst)
        {
            CommandCodec.DropRepeatsFirst(again);
        }

        FuzzCheck.Same(input, again, "a command has one form");
        var state = new StateMachine();
        state.Apply(1, 1, input);
        state.CheckInvariants();
        return FuzzOutcome.AcceptedAs(envelope.Kind.ToString());
    }

    private static FuzzOutcome ReadHeader(byte[] input, FuzzMeter meter)
    {
        bool isHeader;
        StoreMetadata metadata;
        using (meter.Measure())
        {
            isHeader = SnapshotChunkCodec.TryReadHeader(input, out metadata);
        }

        if (!isHeader)
        {
            return FuzzOutcome.Refused("");
        }

        FuzzCheck.Same(input, SnapshotChunkCodec.EncodeHeader(metadata), "a header has one form");
        return FuzzOutcome.Accepted;
    }

    private static FuzzOutcome ReadRecords(byte[] input, FuzzMeter meter)
    {
        bool isChunk;
        SnapshotChunk chunk;
        using (meter.Measure())
        {
            isChunk = SnapshotChunkCodec.TryReadRecords(input, out chunk);
        }

        if (!isChunk)
        {
            return FuzzOutcome.Refused("");
        }

        var writer = new SnapshotChunkWriter(int.MaxValue);
        foreach (var record in chunk)
        {
            FuzzCheck.That(writer.TryAdd(record), "a chunk without a limit takes every record");
        }

        FuzzCheck.That(writer.Count == chunk.Count, "a chunk has as many records as it says");
        FuzzCheck.Same(input, writer.Take().Span, "a chunk has one form");
        return FuzzOutcome.Accepted;
    }

    private static IEnumerable<byte[]> SnapshotCorpus() =>
        [Join([SampleHeader, .. SampleChunks]), Join([SampleHeader]), Join([SnapshotChunkCodec.EncodeHeader(default)])];

    private static FuzzOutcome ReadSnapshot(byte[] input, FuzzMeter meter)
    {
        var pieces = Split(input);
        var description = DescriptionFor(pieces);
        var snapshot = new IncomingSnapshot(description);
        var written = new List<CheckpointRecord>();
        using (meter.Measure())
        {
            for (var number = 0; number < pieces.Count; number++)
            {
                if (snapshot.AddChunk(number, pieces[number]) is not { } records)
                {
                    return FuzzOutcome.Refused(number == 0 ? "header" : "records");
                }

                written.AddRange(records);
            }

            if (snapshot.Complete() is not null)
            {
                return FuzzOutcome.Refused("whole");
            }
        }

        // The node gives up its old state now, so it must be able to load what it has verified.
        SnapshotChunkCodec.TryReadHeader(pieces[0], out var header);
        var loader = new StateMachineLoader(header);
        written.ForEach(one => loader.Add(new RecordView(one.Key.Span, one.Value.Span, one.CreateRevision, one.ModRevision, one.Version)));
        var state = loader.Complete().StateMachine;
        FuzzCheck.That(state is not null, "a verified snapshot can be loaded");
        state.CheckInvariants();
        FuzzCheck.That(state.AppliedIndex == description.LastEntry.Index.Value, "a snapshot is of the entry that it was announced for");
        return FuzzOutcome.AcceptedAs(state.Count == 0 ? "empty" : "");
    }

    /// <summary>The description that the leader would have sent, so that only the chunks themselves can be wrong.</summary>
    private static SnapshotDescription DescriptionFor(List<byte[]> pieces)
    {
        var isHeader = SnapshotChunkCodec.TryReadHeader(pieces.Count > 0 ? pieces[0] : [], out var header);
        var last = isHeader ? TransportSamples.Id(header.AppliedIndex, header.AppliedTerm) : EntryId.Zero;
        return new SnapshotDescription(last, TransportSamples.Configuration);
    }

    /// <summary>Splits the input into length-prefixed chunks. If a length is too large, the chunk takes the remaining bytes.</summary>
    private static List<byte[]> Split(byte[] input)
    {
        var pieces = new List<byte[]>();
        for (var rest = input.AsMemory(); rest.Length >= 4;)
        {
            var length = (int)Math.Min(BinaryPrimitives.ReadUInt32LittleEndian(rest.Span), rest.Length - 4);
            pieces.Add(rest.Slice(4, length).ToArray());
            rest = rest[(4 + length)..];
        }

        return pieces;
    }

    private static byte[] Join(IEnumerable<byte[]> pieces) =>
        [.. pieces.SelectMany(piece => BitConverter.GetBytes((uint)piece.Length).Concat(piece))];

    /// <summary>Writes the correct record count and hash into the header. The loader reports the correct hash on a mismatch.</summary>
    private static void RepairHash(byte[] input)
    {
        var pieces = Split(input);
        if (pieces.Count == 0 || !SnapshotChunkCodec.TryReadHeader(pieces[0], out var metadata))
        {
            return;
        }

        var records = new List<SnapshotChunk>();
        foreach (var piece in pieces.Skip(1))
        {
            if (SnapshotChunkCodec.TryReadRecords(piece, out var chunk))
            {
                records.Add(chunk);
            }
        }

        metadata = metadata with { RecordCount = records.Sum(chunk => chunk.Count) };
        var loader = new StateMachineLoader(metadata);
        foreach (var chunk in records)
        {
            foreach (var record in chunk)
            {
                loader.Add(record);
            }
        }

        const string BeforeHash = "has the hash ";
        var result = loader.Complete();
        var at = result.Detail.IndexOf(BeforeHash, StringComparison.Ordinal) + BeforeHash.Length;
        if (result.Problem == LoadProblem.HashMismatch)
        {
            var hash = UInt128.Parse(result.Detail.AsSpan(at, 32), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
            SnapshotChunkCodec.EncodeHeader(metadata with { StateHash = hash }).CopyTo(input, 4);
        }
    }
}
