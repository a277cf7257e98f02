using Google.Protobuf;
using Keva.Journal.Checkpoints;
using Keva.Node.Gateway;
using Keva.Node.Group.Checkpoints;
using Keva.Raft;
using Keva.Store.Snapshots;

namespace Keva.Node.Routing.Forwarding;

/// <summary>Encodes the answers about snapshots of a space. Decoding returns null for malformed input.</summary>
internal static class SnapshotAnswerCodec
{
    public static Wire.Answer Encode(SpaceSnapshotState state, Wire.Failure? failure) => new()
    {
        Failure = failure,
        Snapshot = failure is not null ? null : new Wire.Snapshot
        {
            Member = state.Member.Value,
            Number = state.Number,
            Header = state.Content is { } content ? Bytes(SnapshotChunkCodec.EncodeHeader(content)) : ByteString.Empty,
            UpperIndex = state.UpperBound?.Index.Value ?? 0,
            UpperTerm = state.UpperBound?.Term.Value ?? 0,
        },
    };

    public static Wire.Answer Encode(SpaceSnapshotChunk answer, Wire.Failure? failure)
    {
        if (answer.Chunk is not { } chunk)
        {
            return new Wire.Answer { Failure = failure };
        }

        // The size of the chunk was limited when it was read. So the writer needs no limit of its own, and puts all of the chunk's records
        // into one message.
        var writer = new SnapshotChunkWriter(int.MaxValue);
        foreach (ref readonly var record in chunk.Records.AsSpan())
        {
            writer.TryAdd(CheckpointRecords.View(record));
        }

        return new Wire.Answer { Chunk = writer.Count > 0 ? Bytes(writer.Take()) : ByteString.Empty, IsLastChunk = chunk.IsLast };
    }

    public static SpaceSnapshotState? DecodeState(Wire.Answer wire, KevaFailure? failure)
    {
        if (failure is not null)
        {
            return SpaceSnapshotState.Failed(failure);
        }

        if (wire.Snapshot is not { Header: var header, UpperIndex: >= 0, UpperTerm: >= 0 } snapshot)
        {
            return null;
        }

        var state = new SpaceSnapshotState(null, new NodeId(snapshot.Member), snapshot.Number, null);
        if (header.IsEmpty)
        {
            return state;
        }

        EntryId? bound = snapshot.UpperIndex == 0 ? null : new EntryId(new LogIndex(snapshot.UpperIndex), new Term(snapshot.UpperTerm));
        return SnapshotChunkCodec.TryReadHeader(header.Span, out var content) ? state with { Content = content, UpperBound = bound } : null;
    }

    public static SpaceSnapshotChunk? DecodeChunk(Wire.Answer wire, KevaFailure? failure, long number)
    {
        if (failure is not null)
        {
            return new SpaceSnapshotChunk(failure, null);
        }

        if (wire.Chunk.IsEmpty)
        {
            return number == 0 && wire.IsLastChunk ? new SpaceSnapshotChunk(null, new CheckpointChunk(number, [], IsLast: true)) : null;
        }

        if (!SnapshotChunkCodec.TryReadRecords(wire.Chunk.Memory, out var chunk))
        {
            return null;
        }

        var records = new CheckpointRecord[chunk.Count];
        var i = 0;
        foreach (var record in chunk)
        {
            records[i++] = new CheckpointRecord(
                record.Key.ToArray(), record.Value.ToArray(), record.CreateRevision, record.ModRevision, record.Version);
        }

        return new SpaceSnapshotChunk(null, new CheckpointChunk(number, records, wire.IsLastChunk));
    }

    // No copy: nobody changes the bytes afterwards.
    private static ByteString Bytes(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);
}
