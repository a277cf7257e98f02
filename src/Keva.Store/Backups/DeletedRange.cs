using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Store.Backups;

/// <summary>
/// A deletion of too many keys to list. It covers only the keys of one Raft group, because other groups may have keys between them.
/// </summary>
/// <param name="Layout">Says which keys the group had. Null if it had all keys of the interval.</param>
internal sealed record DeletedRange(KeyInterval Keys, string Group, Layout? Layout)
{
    /// <summary>Returns null if the change is malformed.</summary>
    public static DeletedRange? From(in Change change)
    {
        var reader = new FieldReader(change.Value.ToArray());
        var keys = new KeyInterval(change.Key.ToArray(), reader.Bytes());
        var owner = reader.Bytes();
        if (!reader.IsComplete || keys.IsEmpty || !keys.HasOnlyUserKeys)
        {
            return null;
        }

        if (owner.IsEmpty)
        {
            return new DeletedRange(keys, RaftGroup.MainName, null);
        }

        return LayoutCodec.DecodeRecord(owner) is var (group, layout) ? new DeletedRange(keys, group, layout) : null;
    }

    public bool Contains(ReadOnlySpan<byte> key) => Keys.Contains(key) && (Layout is null || Layout.OwnerOf(key) == Group);

    /// <summary>Whether this range has all keys of the other range that sort after both beginnings.</summary>
    public bool Outlasts(DeletedRange other) =>
        !other.Keys.EndsAfter(Keys.End.Span) && (Layout is null || (Group == other.Group && Layout.Number == other.Layout?.Number));

    public Change ToChange(long revision) => new(ChangeKind.RangeDeleted, revision)
    {
        Key = Keys.Start.Span,
        Value = new FieldWriter().Bytes(Keys.End.Span).Bytes(Layout is null ? [] : LayoutCodec.Encode(Group, Layout)).ToArray(),
    };
}
