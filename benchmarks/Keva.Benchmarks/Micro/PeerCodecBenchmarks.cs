using BenchmarkDotNet.Attributes;
using Keva.Node.Transport.Codec;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Messages;

namespace Keva.Benchmarks.Micro;

/// <summary>Measures encoding and decoding the messages from the leader to a follower.</summary>
public class PeerCodecBenchmarks
{
    private readonly byte[] buffer = new byte[1 << 20];
    private LogEntry[] entries = [];
    private byte[] appendBody = [];
    private byte[] heartbeatBody = [];
    private byte appendType;
    private byte heartbeatType;

    [GlobalSetup]
    public void Setup()
    {
        entries = Samples.Entries(1000, Samples.SetCommand(1, 1));
        appendBody = BodyOf(Append());
        heartbeatBody = BodyOf(Heartbeat());
        appendType = PeerMessageCodec.Encode(Append()).Type.Number;
        heartbeatType = PeerMessageCodec.Encode(Heartbeat()).Type.Number;
    }

    [Benchmark]
    public long EncodeAppendEntriesOf64() => Encode(Append());

    [Benchmark]
    public object? DecodeAppendEntriesOf64() => Decode(appendType, appendBody);

    [Benchmark]
    public long EncodeHeartbeat() => Encode(Heartbeat());

    [Benchmark]
    public object? DecodeHeartbeat() => Decode(heartbeatType, heartbeatBody);

    // Create a new batch each time, because a batch stores its encoded form.
    private AppendEntriesRequest Append() =>
        new(Samples.Term, new EntryId(new LogIndex(999), Samples.Term), new EntryBatch(entries), new LogIndex(999));

    private static HeartbeatRequest Heartbeat() =>
        new(Samples.Term, new LogIndex(999), Round: 12, new StateHashMark(new LogIndex(512), UInt128.One));

    private long Encode(RaftMessage message)
    {
        var encoded = PeerMessageCodec.Encode(message);
        encoded.WriteTo(buffer.AsSpan(0, (int)encoded.Length));
        return encoded.Length;
    }

    private static RaftMessage Decode(byte type, byte[] body) =>
        PeerMessageCodec.TryDecode(type, body, out var message, out var problem) ? message : throw new InvalidOperationException(problem);

    private byte[] BodyOf(RaftMessage message)
    {
        var length = (int)Encode(message);
        return buffer.AsSpan(0, length).ToArray();
    }
}
