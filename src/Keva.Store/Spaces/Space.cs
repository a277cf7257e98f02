using System.Buffers.Binary;
using System.Text;
using Keva.Store.Layouts;

namespace Keva.Store.Spaces;

/// <summary>
/// A space is a key prefix that has a Raft group of its own. All keys that begin with the space's prefix are in that group, and not in the
/// main Raft group (group 0). The table of spaces is part of group 0's state. Each space is stored as one record of that state, with this
/// layout:
/// <code>
/// group : uint32 | index : int64 | term : int64 | revision : int64 | flags : byte | length : uint32 | configuration | wanted configuration
/// </code>
/// From command version 11 on, a flag may announce <c>length : uint32 | earlier targets</c> in front of the wanted configuration.
/// </summary>
/// <param name="Prefix">The beginning of the space's keys. It ends with a slash.</param>
/// <param name="Group">The number of the Raft group. No other space ever gets it.</param>
/// <param name="Start">
/// Where the space's log and revisions begin. They continue from the entry in group 0's log that created the space.
/// </param>
/// <param name="Configuration">The last known configuration of the Raft group. The store does not interpret it.</param>
/// <param name="Wanted">The configuration that the Raft group should have. The group's leader changes the members to match it.</param>
internal sealed record Space(
    ReadOnlyMemory<byte> Prefix, uint Group, SpaceStart Start, ReadOnlyMemory<byte> Configuration, ReadOnlyMemory<byte> Wanted)
{
    internal const int DefaultReplicas = 3;
    internal const int ManyReplicas = 5;

    private const int FlagsAt = sizeof(uint) + 3 * sizeof(long);
    private const int LengthAt = FlagsAt + 1;
    private const int ConfigurationAt = LengthAt + sizeof(uint);
    private const byte MovedFlag = 1;
    private const byte EndingFlag = 2;
    private const byte FilledByMoveFlag = 4;
    private const byte ManyReplicasFlag = 8;
    private const byte TargetsFlag = 16;

    /// <summary>
    /// Whether the group's membership has changed since the group was created. If so, the first configuration is out of date. A replica
    /// without data must then wait until the leader adds it, even on a node that the first configuration names.
    /// </summary>
    public bool HasMoved { get; init; }

    /// <summary>
    /// Whether the space is being deleted. Its group soon stops taking requests, and then the space is removed from the table.
    /// </summary>
    public bool IsEnding { get; init; }

    /// <summary>The revision of the space's record, for conditional changes of that record.</summary>
    public long RecordRevision { get; private init; }

    /// <summary>Whether the group has the members that it should have.</summary>
    public bool IsSettled => Configuration.Span.SequenceEqual(Wanted.Span);

    /// <summary>The name by which a <see cref="Layout"/> knows the group.</summary>
    internal string Name => Encoding.UTF8.GetString(Prefix.Span);

    /// <summary>Whether the group is a part, which has hashed keys. <see cref="Prefix"/> is then only its name.</summary>
    internal bool IsPart => Home.IsPartName(Prefix.Span);

    /// <summary>Whether the group gets its keys from other groups. Until it has adopted a layout, it serves no key.</summary>
    internal bool IsFilledByMove { get; init; }

    internal bool HasManyReplicas { get; init; }

    /// <summary>
    /// The voters that were wanted since <see cref="Configuration"/> was recorded, and are wanted no more. The group's leader may still
    /// follow such a target. Null if the record does not keep the targets. The store does not interpret them.
    /// </summary>
    internal byte[]? EarlierTargets { get; init; }

    /// <summary>Whether the record is still the one with which the group was founded, so that the group has never had a target.</summary>
    internal bool IsAsFounded => RecordRevision == Start.Revision;

    /// <summary>How many replicas the group should have, if the cluster has that many nodes.</summary>
    internal int Replicas => HasManyReplicas ? ManyReplicas : DefaultReplicas;

    /// <summary>The value of the space's record (<see cref="SystemKeys.Space"/>).</summary>
    public byte[] Encode()
    {
        var targetsAt = ConfigurationAt + Configuration.Length;
        var wantedAt = targetsAt + (EarlierTargets is null ? 0 : sizeof(int) + EarlierTargets.Length);
        var bytes = new byte[wantedAt + Wanted.Length];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Group);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(4), Start.Index);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(12), Start.Term);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(20), Start.Revision);
        bytes[FlagsAt] = (byte)((HasMoved ? MovedFlag : 0) | (IsEnding ? EndingFlag : 0)
            | (IsFilledByMove ? FilledByMoveFlag : 0) | (HasManyReplicas ? ManyReplicasFlag : 0)
            | (EarlierTargets is null ? 0 : TargetsFlag));
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(LengthAt), Configuration.Length);
        Configuration.Span.CopyTo(bytes.AsSpan(ConfigurationAt));
        if (EarlierTargets is not null)
        {
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(targetsAt), EarlierTargets.Length);
            EarlierTargets.CopyTo(bytes.AsSpan(targetsAt + sizeof(int)));
        }

        Wanted.Span.CopyTo(bytes.AsSpan(wantedAt));
        return bytes;
    }

    internal static Space FromRecord(KeyValueRecord record) =>
        FromRecord(SystemKeys.PrefixOfSpace(record.KeySpan), record.Value.Span, record.ModRevision);

    internal static Space FromRecord(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> value, long recordRevision)
    {
        var bytes = value.ToArray();
        StoreInvariant.Check(bytes.Length >= ConfigurationAt, "the record of a space can be read");
        var length = BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(LengthAt));
        StoreInvariant.Check(length >= 0 && length <= bytes.Length - ConfigurationAt, "the record of a space contains two configurations");
        var rest = bytes.AsMemory(ConfigurationAt + length);
        var targets = (bytes[FlagsAt] & TargetsFlag) != 0 ? TakeTargets(ref rest) : null;
        return new Space(
            prefix.ToArray(),
            BinaryPrimitives.ReadUInt32LittleEndian(bytes),
            new SpaceStart(
                BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(4)),
                BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(12)),
                BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(20))),
            bytes.AsMemory(ConfigurationAt, length),
            rest)
        {
            HasMoved = (bytes[FlagsAt] & MovedFlag) != 0,
            IsEnding = (bytes[FlagsAt] & EndingFlag) != 0,
            IsFilledByMove = (bytes[FlagsAt] & FilledByMoveFlag) != 0,
            HasManyReplicas = (bytes[FlagsAt] & ManyReplicasFlag) != 0,
            EarlierTargets = targets,
            RecordRevision = recordRevision,
        };
    }

    private static byte[] TakeTargets(ref Memory<byte> rest)
    {
        var hasLength = BinaryPrimitives.TryReadInt32LittleEndian(rest.Span, out var length);
        StoreInvariant.Check(hasLength && length >= 0 && length <= rest.Length - sizeof(int), "the orders of a space can be read");
        var targets = rest.Slice(sizeof(int), length).ToArray();
        rest = rest[(sizeof(int) + length)..];
        return targets;
    }
}

/// <summary>
/// Where a space's log and revisions begin. The first entry in the space's own log follows this index, and the space's first revision
/// follows this revision.
/// </summary>
internal readonly record struct SpaceStart(long Index, long Term, long Revision);
