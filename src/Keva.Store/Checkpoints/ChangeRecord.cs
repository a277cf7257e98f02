using System.Buffers.Binary;
using Keva.Store.Snapshots;

namespace Keva.Store.Checkpoints;

/// <summary>
/// Stores a change of a key as a record in a checkpoint, and so also in a snapshot. With these records, clients can resume their watches
/// after the node restarts. These records are not part of the replicated state and do not affect the state hash, because some nodes keep
/// more changes than others.
/// </summary>
/// <remarks>
/// <code>
/// key     ff 'h' | revision : int64 | position in the revision : uint32, both big endian
/// value   kind : byte | the new record, in the form of snapshots; or the key that was removed
/// </code>
/// </remarks>
internal static class ChangeRecord
{
    private const int RevisionAt = 2;
    private const int PositionAt = RevisionAt + sizeof(long);
    private const int KeySize = PositionAt + sizeof(uint);

    public static byte[] KeyOf(long revision, int position)
    {
        var key = new byte[KeySize];
        SystemKeys.Changes.Span.CopyTo(key);
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(RevisionAt), revision);
        BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(PositionAt), (uint)position);
        return key;
    }

    public static byte[] ValueOf(in KeyChange change)
    {
        if (change.Kind != KeyChangeKind.Set)
        {
            return [(byte)change.Kind, .. change.Record.KeySpan];
        }

        var view = change.Record.View;
        var value = new byte[1 + SnapshotChunkCodec.RecordOverhead + view.Key.Length + view.Value.Length];
        value[0] = (byte)change.Kind;
        SnapshotChunkCodec.WriteRecord(value.AsSpan(1), view);
        return value;
    }

    internal static bool IsChangeKey(ReadOnlySpan<byte> key) => key.StartsWith(SystemKeys.Changes.Span);

    /// <summary>Returns false if the record is not in the format that <see cref="ValueOf"/> writes.</summary>
    internal static bool TryRead(RecordView record, out KeyChange change)
    {
        change = default;
        if (record.Key.Length != KeySize || record.Value.Length < 2 || record.Value[0] > (byte)KeyChangeKind.Ended)
        {
            return false;
        }

        var kind = (KeyChangeKind)record.Value[0];
        var revision = BinaryPrimitives.ReadInt64BigEndian(record.Key[RevisionAt..]);
        var rest = record.Value[1..];
        if (kind != KeyChangeKind.Set)
        {
            change = new KeyChange(kind, revision, KeyValueRecord.KeyOnly(rest));
            return true;
        }

        var isRead = SnapshotChunkCodec.TryReadRecord(ref rest, out var changed) && rest.IsEmpty;
        change = isRead ? new KeyChange(kind, revision, KeyValueRecord.Create(changed)) : default;
        return isRead;
    }
}
