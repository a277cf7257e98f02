using Google.Protobuf;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Node.Transport.Codec;

/// <summary>Encodes and decodes the messages that send a snapshot to a follower.</summary>
internal static class SnapshotCodec
{
    public static (Wire.InstallSnapshotRequest Head, ReadOnlyMemory<byte> Tail) ToWire(InstallSnapshotRequest message) => (
        new Wire.InstallSnapshotRequest
        {
            Term = message.Term.Value,
            SnapshotIndex = message.Snapshot.Index.Value,
            SnapshotTerm = message.Snapshot.Term.Value,
            Configuration = UnsafeByteOperations.UnsafeWrap(ClusterConfigurationCodec.Encode(message.Configuration)),
            ChunkNumber = message.ChunkNumber,
            IsLast = message.IsLast,
            TermIdentity = message.TermIdentity,
        },
        message.Data);

    public static InstallSnapshotRequest FromWire(Wire.InstallSnapshotRequest wire, ReadOnlyMemory<byte> tail, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        checks.Require(wire.SnapshotIndex > 0, "the snapshot covers no entry");
        return new InstallSnapshotRequest(
            term,
            checks.Entry(wire.SnapshotIndex, wire.SnapshotTerm, term, "the snapshot's last entry"),
            checks.Configuration(wire.Configuration.Span),
            checks.Number(wire.ChunkNumber, "the chunk's number"),
            tail,
            wire.IsLast)
        {
            TermIdentity = wire.TermIdentity,
        };
    }

    public static Wire.InstallSnapshotResponse ToWire(InstallSnapshotResponse message) => new()
    {
        Term = message.Term.Value,
        SnapshotIndex = message.Snapshot.Index.Value,
        SnapshotTerm = message.Snapshot.Term.Value,
        NextChunk = message.NextChunk,
        Installed = message.Installed,
        WindowBytes = message.WindowBytes,
    };

    public static InstallSnapshotResponse FromWire(Wire.InstallSnapshotResponse wire, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        return new InstallSnapshotResponse(
            term,
            checks.Entry(wire.SnapshotIndex, wire.SnapshotTerm, term, "the snapshot's last entry"),
            checks.Number(wire.NextChunk, "the next chunk's number"),
            wire.Installed)
        {
            WindowBytes = checks.Number(wire.WindowBytes, "the window"),
        };
    }
}
