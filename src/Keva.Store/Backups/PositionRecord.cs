using System.Buffers.Binary;

namespace Keva.Store.Backups;

/// <summary>
/// A <see cref="ChangeKind.Applied"/> record: which log entries have made a group's changes since the group's previous such record. These
/// are one entry, or a run of entries that took one revision each.
/// </summary>
/// <param name="Index">The last of these entries.</param>
/// <param name="Revision">The group's revision after that entry.</param>
internal readonly record struct PositionRecord(uint Group, long Index, long Term, long Revision)
{
    /// <summary>The value has the form of a <see cref="GroupPosition"/>.</summary>
    public const int ValueSize = 3 * sizeof(long);

    /// <summary>The first of the entries; 0 if it is unknown, as up to release 1.3.0.</summary>
    public long FirstIndex { get; init; }

    /// <summary>The lowest revision of the changes. A batch or a round has several revisions in one entry.</summary>
    public long FirstRevision { get; init; }

    public bool IsExact => FirstIndex > 0;

    public bool HasOneRevisionPerEntry => IsExact && Index - FirstIndex == Revision - FirstRevision;

    /// <param name="change">Must be well-formed.</param>
    public static PositionRecord From(in Change change) => new(
        (uint)BinaryPrimitives.ReadInt64LittleEndian(change.Value),
        BinaryPrimitives.ReadInt64LittleEndian(change.Value[sizeof(long)..]),
        BinaryPrimitives.ReadInt64LittleEndian(change.Value[(2 * sizeof(long))..]),
        change.Revision)
    {
        FirstIndex = change.Version,
        FirstRevision = change.CreateRevision,
    };

    /// <summary>Returns one record for this run and the next entry; null if that entry does not continue the run.</summary>
    public PositionRecord? Join(PositionRecord next)
    {
        var isAdjacent = next.Term == Term && next.FirstIndex == Index + 1 && next.FirstRevision == Revision + 1;
        return isAdjacent && HasOneRevisionPerEntry && next.HasOneRevisionPerEntry
            ? next with { FirstIndex = FirstIndex, FirstRevision = FirstRevision }
            : null;
    }

    /// <summary>Release 1.3.0 ignores the two fields that say where the entries begin.</summary>
    /// <param name="value">Room for <see cref="ValueSize"/> bytes. The result points into it.</param>
    public Change ToChange(Span<byte> value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(value, Group);
        BinaryPrimitives.WriteInt64LittleEndian(value[sizeof(long)..], Index);
        BinaryPrimitives.WriteInt64LittleEndian(value[(2 * sizeof(long))..], Term);
        return new Change(ChangeKind.Applied, Revision) { Value = value, Version = FirstIndex, CreateRevision = FirstRevision };
    }
}
