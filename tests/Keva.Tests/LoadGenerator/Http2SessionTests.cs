using System.Buffers.Binary;
using Keva.LoadGenerator.Grpc;

namespace Keva.Tests.LoadGenerator;

/// <summary>The generator's HTTP/2, fed with frames that a server may send.</summary>
public sealed class Http2SessionTests
{
    private const byte Data = 0;
    private const byte Headers = 1;
    private const byte Reset = 3;
    private const byte Settings = 4;
    private const byte Ping = 6;
    private const byte GoAway = 7;
    private const byte WindowUpdate = 8;
    private const byte EndStream = 1;
    private const byte Trailers = 5;

    private static readonly byte[] PlainOk = [0x00, 11, .. "grpc-status"u8, 1, (byte)'0'];

    // The form that etcd sends: a new table entry whose name has the Huffman code.
    private static readonly byte[] NewEntryOk = [0x40, 0x88, 0x9A, 0xCA, 0xC8, 0xB2, 0x12, 0x34, 0xDA, 0x8F, 1, (byte)'0'];

    private readonly Http2Session<GrpcCall> session = new("127.0.0.1:1");

    [Fact]
    public void Interleaved_and_fragmented_responses_reach_their_own_calls()
    {
        var (first, second) = (Start(), Start());
        byte[] bytes =
        [
            .. Frame(Data, 0, 3, 30), .. Frame(Data, 0, 1, 10), .. Frame(Data, 8, 3, 2, 31, 0, 0),
            .. Frame(Headers, Trailers, 3, PlainOk), .. Frame(Headers, Trailers, 1, PlainOk),
        ];
        var handled = 0;
        for (var arrived = 1; arrived <= bytes.Length; arrived++)
        {
            handled += session.Receive(bytes.AsSpan(handled..arrived));
        }

        Assert.Equal([second, first], session.Ended);
        Assert.Equal([10], first.Answer.WrittenSpan.ToArray());
        Assert.Equal([30, 31], second.Answer.WrittenSpan.ToArray());
        Assert.All(session.Ended, call => Assert.Equal(GrpcMessage.Ok, call.Status));
    }

    [Fact]
    public void A_stream_that_ends_without_trailers_has_no_status()
    {
        Start();
        Start();
        session.Receive([.. Frame(Reset, 0, 1, 0, 0, 0, 7), .. Frame(Headers, 4, 3, PlainOk), .. Frame(Data, EndStream, 3, 1)]);

        Assert.Equal([GrpcMessage.NoStatus, GrpcMessage.NoStatus], session.Ended.Select(call => call.Status));
    }

    [Fact]
    public void A_large_body_respects_both_the_connection_and_stream_flow_control_windows()
    {
        var call = Start(bodyBytes: 70_000);
        Assert.Equal(70_000 - 65_535, call.Unsent.Length);

        session.Receive(Frame(WindowUpdate, 0, 1, 0, 0, 0, 100));
        Assert.Equal(70_000 - 65_535, call.Unsent.Length);

        session.Receive(Frame(WindowUpdate, 0, 0, 0, 1, 0, 0));
        Assert.Equal(70_000 - 65_635, call.Unsent.Length);

        session.Receive(Frame(Settings, 0, 0, 0, 4, 0, 2, 0, 0));
        Assert.Equal(0, call.Unsent.Length);
    }

    [Fact]
    public void A_ping_is_acknowledged_with_its_content()
    {
        session.MarkSent(session.Output.Length);
        session.Receive(Frame(Ping, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8));

        Assert.Equal(Frame(Ping, 1, 0, 1, 2, 3, 4, 5, 6, 7, 8), session.Output.ToArray());
    }

    [Fact]
    public void The_session_throws_on_a_GOAWAY_frame_or_an_HTTP1_response()
    {
        Assert.Throws<InvalidDataException>(() => session.Receive(Frame(GoAway, 0, 0, new byte[8])));
        Assert.Throws<InvalidDataException>(() => session.Receive("HTTP/1.1 400 Bad Request\r\n\r\n"u8));
    }

    [Fact]
    public void The_gRPC_status_is_found_after_the_HPACK_table_has_shifted()
    {
        var reader = new StatusReader();

        Assert.Equal(0, reader.Read(NewEntryOk));
        Assert.Equal(GrpcMessage.NoStatus, reader.Read([0x88, 0x40, 1, (byte)'x', 1, (byte)'0']));
        Assert.Equal(0, reader.Read([0x80 | 63, 0x80 | 62]));

        // A new entry takes its name from entry 63, and has another value.
        Assert.Equal(14, reader.Read([0x40 | 63, 0, 2, (byte)'1', (byte)'4']));
        Assert.Equal(14, reader.Read([0x80 | 62]));
        Assert.Equal(0, reader.Read([0x80 | 64]));
    }

    [Theory]
    [InlineData(new byte[] { 0x80 | 62 })]
    [InlineData(new byte[] { 0x40, 5, 1 })]
    [InlineData(new byte[] { 0xFF, 0xFF })]
    [InlineData(new byte[] { 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 1 })]
    public void A_damaged_header_block_is_refused(byte[] block)
    {
        Assert.Throws<InvalidDataException>(() => new StatusReader().Read(block));
    }

    private static byte[] Frame(byte type, byte flags, int streamId, params byte[] payload)
    {
        byte[] frame = [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, 0, .. payload];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), streamId);
        return frame;
    }

    private GrpcCall Start(int bodyBytes = 5)
    {
        var call = new GrpcCall();
        session.Start(call, "/service/Method", new byte[bodyBytes]);
        return call;
    }
}
