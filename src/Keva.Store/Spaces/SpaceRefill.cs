using System.Buffers.Binary;

namespace Keva.Store.Spaces;

/// <summary>
/// Says that the Raft group of a space does not begin empty, and that its first replica is not complete yet. As long as a space has a
/// refill, no node runs a replica of it, so the group has never served a client. A refill is one record of group 0, with this layout:
/// <code>
/// group : uint32 | node : uint64 | the record of the former space, if there is one
/// </code>
/// An older release stores the record without interpreting it.
/// </summary>
/// <param name="Group">The Raft group that waits for its data.</param>
/// <param name="Node">The node that prepares the first replica; 0 while nobody does.</param>
/// <param name="Origin">The space whose replica on that node supplies the data; null if the data comes from a backup.</param>
internal sealed record SpaceRefill(uint Group, ulong Node, Space? Origin)
{
    private const int OriginAt = sizeof(uint) + sizeof(ulong);

    /// <summary>The revision of the refill's record, for conditional changes of that record.</summary>
    public long RecordRevision { get; private init; }

    public static SpaceRefill FromRecord(KeyValueRecord record)
    {
        var bytes = record.Value.Span;
        StoreInvariant.Check(bytes.Length >= OriginAt, "the refill of a space can be read");
        var origin = bytes.Length > OriginAt ? Space.FromRecord(SystemKeys.PrefixOfSpace(record.KeySpan), bytes[OriginAt..], 0) : null;
        var node = BinaryPrimitives.ReadUInt64LittleEndian(bytes[sizeof(uint)..]);
        return new SpaceRefill(BinaryPrimitives.ReadUInt32LittleEndian(bytes), node, origin) { RecordRevision = record.ModRevision };
    }

    /// <summary>The value of the refill's record (<see cref="SystemKeys.Refill"/>).</summary>
    public byte[] Encode()
    {
        byte[] bytes = [.. new byte[OriginAt], .. Origin?.Encode() ?? []];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Group);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(sizeof(uint)), Node);
        return bytes;
    }
}
