using System.Buffers.Binary;
using Keva.Journal.Storage;
using Keva.Node.Contracts;
using Keva.Node.Transport.Codec;
using Keva.Node.Transport.Framing;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Transport;

/// <summary>
/// Given arbitrary bytes, a decoder must return a message or a refusal, quickly and with little memory. Every failure names its seed.
/// </summary>
public sealed class FuzzTests
{
    private const int MaxFrameBytes = 64 * 1024;

    // What a refusal costs at most: an exception of the protobuf library with its stack trace, some strings.
    private const long FixedCost = 64 * 1024;

    // What one byte on the wire may cost at most: an entry of 13 bytes becomes a LogEntry of 40.
    private const long CostPerByte = 8;

    private static readonly (byte Type, byte[] Body)[] Bodies =
        [.. Samples.Messages.Select(sample => (Samples.TypeOf(sample.Message), Samples.BodyOf(sample.Message)))];

    [Fact]
    public void Corrupted_messages_are_decoded_or_refused_with_bounded_allocation()
    {
        for (var seed = 0; seed < 30_000; seed++)
        {
            var random = new Random(seed);
            var (type, body) = Bodies[random.Next(Bodies.Length)];
            var corrupted = Corrupt(body, random);
            if (random.Next(20) == 0)
            {
                type = (byte)random.Next(256);
            }

            AssertCheap(seed, corrupted.Length, () => DecodeOrRefuse(type, corrupted, seed));
        }
    }

    [Fact]
    public void Random_bytes_are_decoded_or_refused_with_bounded_allocation()
    {
        for (var seed = 0; seed < 10_000; seed++)
        {
            var random = new Random(seed);
            var bytes = new byte[random.Next(200)];
            random.NextBytes(bytes);
            var (type, _) = Bodies[random.Next(Bodies.Length)];

            AssertCheap(seed, bytes.Length, () => DecodeOrRefuse(type, bytes, seed));
        }
    }

    [Fact]
    public void Corrupted_handshakes_are_decoded_or_refused_with_bounded_allocation()
    {
        var body = GreetingCodec.Encode(Samples.Formed, PeerLane.Bulk);
        for (var seed = 0; seed < 10_000; seed++)
        {
            var corrupted = Corrupt(body, new Random(seed));

            AssertCheap(seed, corrupted.Length, () =>
            {
                var isHandshake = GreetingCodec.TryDecode(corrupted, out var hello, out _, out var problem);
                Assert.True(isHandshake ? hello is not null : problem.Length > 0, $"seed {seed}");
                GreetingCodec.DecodeRefusal(corrupted);
            });
        }
    }

    [Fact]
    public void A_message_of_many_tiny_elements_allocates_in_proportion_to_its_size()
    {
        // Inputs that create the most objects per byte: empty payloads, entries without payload, members without names.
        var columns = new Keva.Node.Transport.Wire.ForwardProposals { Term = 1 };
        columns.Sessions.AddRange(new ulong[50_000]);
        columns.Sequences.AddRange(new ulong[50_000]);
        columns.Lengths.AddRange(new uint[50_000]);
        var proposals = Google.Protobuf.MessageExtensions.ToByteArray(columns);
        AssertCheap(0, proposals.Length, () => DecodeOrRefuse(Samples.TypeOf<ForwardProposals>(), proposals, 0));

        var entries = Enumerable.Range(1, 50_000).Select(index => Samples.Command(index, 1, default)).ToArray();
        var batch = new Keva.Raft.Log.EntryBatch(entries);
        var append = Samples.BodyOf(new AppendEntriesRequest(new Term(1), EntryId.Zero, batch, LogIndex.Zero));
        AssertCheap(0, append.Length, () => DecodeOrRefuse(Samples.TypeOf<AppendEntriesRequest>(), append, 0));
    }

    [Fact]
    public void Corrupted_frame_streams_are_read_or_refused_with_bounded_allocation()
    {
        using var batch = new FrameBatch();
        foreach (var (_, message) in Samples.Messages)
        {
            batch.Append(1, FrameType.Payload, Samples.BodyOf(message));
        }

        var good = Samples.BytesOf(batch);
        for (var seed = 0; seed < 10_000; seed++)
        {
            var random = new Random(seed);
            var corrupted = Corrupt(good, random);
            if (random.Next(2) == 0)
            {
                RepairChecksums(corrupted);
            }

            AssertCheap(seed, corrupted.Length, () => ReadToTheEnd(corrupted, seed));
        }
    }

    private static void ReadToTheEnd(byte[] bytes, int seed)
    {
        using var reader = new FrameReader(new MemoryStream(bytes), bufferBytes: 4096);

        // Each frame takes at least its header, so the number of reads is bounded.
        for (var reads = 0; ; reads++)
        {
            Assert.True(reads <= bytes.Length / FrameHeader.Size, $"seed {seed}");
            var reading = reader.ReadAsync(1, MaxFrameBytes, CancellationToken.None);
            Assert.True(reading.IsCompleted, $"seed {seed}");
            var frame = reading.GetAwaiter().GetResult();
            if (frame.IsEnd || frame.Problem is not null)
            {
                return;
            }
        }
    }

    private static void DecodeOrRefuse(byte type, ReadOnlyMemory<byte> body, int seed)
    {
        if (!PeerMessageCodec.TryDecode(type, body, out var message, out var problem))
        {
            Assert.True(problem.Length > 0, $"seed {seed}");
            return;
        }

        // An accepted message must encode to the same bytes again.
        var frame = PeerMessageCodec.Encode(message);
        Assert.True(frame.Type.Number == type, $"seed {seed}");
        Assert.True(frame.Length == body.Length, $"seed {seed}");
    }

    private static byte[] Corrupt(byte[] good, Random random)
    {
        var bytes = good.ToList();
        for (var changes = random.Next(1, 4); changes > 0; changes--)
        {
            var position = random.Next(bytes.Count + 1);
            var count = Math.Min(random.Next(1, 9), bytes.Count - position);
            switch (random.Next(5))
            {
                case 0 when count > 0:
                    bytes[position] ^= (byte)(1 << random.Next(8));
                    break;
                case 1 when count > 0:
                    bytes[position] = random.Next(3) switch { 0 => 0, 1 => 0xff, _ => (byte)random.Next(256) };
                    break;
                case 2:
                    bytes.RemoveRange(position, count);
                    break;
                case 3:
                    bytes.InsertRange(position, bytes.GetRange(position, count));
                    break;
                default:
                    bytes.InsertRange(position, Enumerable.Range(0, random.Next(9)).Select(_ => (byte)random.Next(256)));
                    break;
            }
        }

        return [.. bytes];
    }

    /// <summary>Repairs the first frame's checksums, so that the damage gets past the checksum test.</summary>
    private static void RepairChecksums(byte[] bytes)
    {
        if (bytes.Length < FrameHeader.Size)
        {
            return;
        }

        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(12), Crc32C.Append(0, bytes.AsSpan(0, 12)));
        var length = BinaryPrimitives.ReadUInt32LittleEndian(bytes);
        if (length <= bytes.Length - FrameHeader.Size)
        {
            var checksum = Crc32C.Append(Crc32C.Append(0, bytes.AsSpan(0, 16)), bytes.AsSpan(FrameHeader.Size, (int)length));
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(16), checksum);
        }
    }

    private static void AssertCheap(int seed, int length, Action read)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        read();
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.True(allocated <= FixedCost + CostPerByte * length, $"seed {seed}: {allocated} bytes were allocated for {length}");
    }
}
