using Keva.Journal.Storage;
using Keva.Node.Base.Network;
using Keva.Node.Transport;
using Keva.Node.Transport.Codec;
using Keva.Node.Transport.Framing;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Transport;

public sealed class FramingTests
{
    private const int Limit = 1024 * 1024;

    private static readonly byte[] Small = Samples.BodyOf(new HeartbeatRequest(new Term(7), new LogIndex(43), 1000, StateHashMark.None));

    [Fact]
    public void CRC32C_matches_the_published_test_vectors()
    {
        // The check value of CRC-32C, and a vector of RFC 3720 appendix B.4.
        Assert.Equal(0xe3069283u, Crc32C.Append(0, "123456789"u8));
        Assert.Equal(0x8a9136aau, Crc32C.Append(0, new byte[32]));
        Assert.Equal(0xe3069283u, Crc32C.Append(Crc32C.Append(0, "1234"u8), "56789"u8));
    }

    [Theory]
    [InlineData((byte)'K', ConnectionKind.Peer)]
    [InlineData(0, ConnectionKind.Gossip)]
    [InlineData(13, ConnectionKind.Gossip)]
    [InlineData(14, ConnectionKind.Unknown)]
    [InlineData(244, ConnectionKind.Gossip)]
    [InlineData(0x16, ConnectionKind.Tls)]
    [InlineData((byte)'G', ConnectionKind.Unknown)]
    internal void The_first_byte_identifies_the_protocol(byte first, ConnectionKind kind)
    {
        Assert.Equal(kind, FirstByte.Classify(first));
        Assert.Equal(kind == ConnectionKind.Peer, FirstByte.WhyRefused(first) is null);
    }

    [Theory]
    [InlineData(1, 1, 1, 1, 1)]
    [InlineData(1, 3, 2, 5, 3)]
    [InlineData(2, 5, 1, 3, 3)]
    [InlineData(1, 1, 2, 3, 0)]
    [InlineData(4, 5, 2, 3, 0)]
    public void The_highest_common_version_is_used(byte ownLowest, byte ownHighest, byte remoteLowest, byte remoteHighest, byte agreed) =>
        Assert.Equal(agreed, new Preface(ownLowest, ownHighest).Agree(new Preface(remoteLowest, remoteHighest), out _));

    [Fact]
    public void A_version_mismatch_error_names_both_version_ranges()
    {
        new Preface(1, 1).Agree(new Preface(2, 3), out var problem);

        Assert.Equal("no common protocol version: this node speaks version 1, the peer versions 2 to 3", problem);
    }

    [Fact]
    public async Task Frames_arrive_whole_and_in_order_however_the_bytes_are_cut()
    {
        var payloads = Samples.Messages.Select(sample => Samples.BodyOf(sample.Message)).ToList();
        payloads.Add(RandomBytes(200_000));
        payloads.AddRange(payloads.ToList());
        using var batch = new FrameBatch();
        foreach (var payload in payloads)
        {
            batch.Append(1, FrameType.Payload, payload);
        }

        foreach (var chunkLength in new[] { 7, 20, 64 * 1024, int.MaxValue })
        {
            using var reader = new FrameReader(new ChunkedStream(Samples.BytesOf(batch), chunkLength), bufferBytes: 256);
            foreach (var payload in payloads)
            {
                var frame = await reader.ReadAsync(1, Limit, CancellationToken.None);
                Assert.Equal((FrameType.Payload, null), (frame.Type, frame.Problem));
                Assert.Equal(payload, frame.Body.ToArray());
            }

            Assert.True((await reader.ReadAsync(1, Limit, CancellationToken.None)).IsEnd);
        }
    }

    [Fact]
    public void A_large_body_is_sent_without_copying()
    {
        var large = RandomBytes(100_000);
        using var batch = new FrameBatch();
        batch.Append(1, FrameType.Payload, Small);
        batch.Append(1, FrameType.Payload, large);
        batch.Append(1, FrameType.Payload, Small);

        var segments = batch.Segments();

        Assert.Equal(3, segments.Count);
        Assert.Same(large, segments[1].Array);
        Assert.Equal(batch.ByteCount, segments.Sum(segment => segment.Count));
    }

    [Fact]
    public async Task A_payload_that_was_read_survives_the_next_read()
    {
        var other = RandomBytes(Small.Length);
        using var reader = new FrameReader(
            new ChunkedStream(
                [.. Samples.FrameOf(FrameType.Payload, Small, 1), .. Samples.FrameOf(FrameType.Payload, other, 1)], chunkLength: 90),
            bufferBytes: 100);

        var first = await reader.ReadAsync(1, Limit, CancellationToken.None);
        await reader.ReadAsync(1, Limit, CancellationToken.None);

        Assert.Equal(Small, first.Body.ToArray());
    }

    [Fact]
    public async Task Any_flipped_bit_in_a_frame_is_detected()
    {
        var good = Samples.FrameOf(FrameType.Payload, Small, version: 1);
        for (var bit = 0; bit < good.Length * 8; bit++)
        {
            var bytes = good.ToArray();
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));

            Assert.NotNull((await ReadAsync(bytes)).Problem);
        }
    }

    [Fact]
    public async Task The_end_of_a_stream_is_an_error_only_inside_a_frame()
    {
        var good = Samples.FrameOf(FrameType.Payload, Small, version: 1);
        Assert.True((await ReadAsync([])).IsEnd);
        for (var length = 1; length < good.Length; length++)
        {
            Assert.Equal("the connection ended inside a frame", (await ReadAsync(good[..length])).Problem);
        }
    }

    [Fact]
    public async Task A_frame_over_the_limit_is_refused_by_its_header_alone()
    {
        var bytes = Samples.FrameOf(FrameType.Payload, RandomBytes(5000), version: 1);
        using var reader = new FrameReader(new MemoryStream(bytes[..FrameHeader.Size]));

        var frame = await reader.ReadAsync(1, bytes.Length - FrameHeader.Size - 1, CancellationToken.None);

        Assert.Contains("larger than the limit", frame.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_frame_with_the_wrong_version_or_unknown_header_flags_is_refused()
    {
        Assert.Contains(
            "version 2", (await ReadAsync(Samples.FrameOf(FrameType.Payload, Small, version: 2))).Problem, StringComparison.Ordinal);

        foreach (var index in Enumerable.Range(6, 6))
        {
            var flagged = Samples.FrameOf(FrameType.Payload, Small, version: 1);
            flagged[index] = 1;
            System.Buffers.Binary.BinaryPrimitives.WriteUInt32LittleEndian(flagged.AsSpan(12), Crc32C.Append(0, flagged.AsSpan(0, 12)));
            Assert.Contains("does not know", (await ReadAsync(flagged)).Problem, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_large_frame_costs_memory_only_as_its_bytes_arrive()
    {
        const int Announced = 512 * 1024 * 1024;
        var header = new byte[FrameHeader.Size];
        new FrameHeader(1, FrameType.Payload, Announced).Write(header, default);
        using var reader = new FrameReader(new MemoryStream([.. header, .. new byte[100]]));
        var before = GC.GetAllocatedBytesForCurrentThread();

        var frame = await reader.ReadAsync(1, Announced, CancellationToken.None);

        Assert.NotNull(frame.Problem);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 3 * 1024 * 1024);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(127)]
    [InlineData(128)]
    [InlineData(16_383)]
    [InlineData(16_384)]
    [InlineData(3_000_000)]
    public void A_tail_field_of_any_length_is_split_from_the_message_head(int length)
    {
        var snapshot = (InstallSnapshotRequest)Samples.Messages.First(sample => sample.Message is InstallSnapshotRequest).Message;
        var body = Samples.BodyOf(snapshot with { Data = new byte[length] });

        Assert.True(TailField.TrySplit(body, out var head, out var tail));

        Assert.Equal(length, tail.Length);
        Assert.Equal(body.Length, head.Length + TailField.PrefixLength(length) + length);
    }

    private static byte[] RandomBytes(int count)
    {
        var bytes = new byte[count];
        new Random(count).NextBytes(bytes);
        return bytes;
    }

    private static async Task<FrameResult> ReadAsync(byte[] bytes)
    {
        using var reader = new FrameReader(new MemoryStream(bytes));
        return await reader.ReadAsync(1, Limit, CancellationToken.None);
    }

    /// <summary>Gives its bytes in chunks of at most a given length, as a socket may.</summary>
    private sealed class ChunkedStream(byte[] bytes, int chunkLength) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(buffer.Length, chunkLength)], cancellationToken);
    }
}
