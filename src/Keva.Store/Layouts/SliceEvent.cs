namespace Keva.Store.Layouts;

/// <summary>
/// Notifies a group's watches that keys were closed, or have arrived from another group. It travels among the changes of keys, so that it
/// has a place in their order and in their saved history. It is no record of the state.
/// </summary>
/// <param name="ClosedAt">
/// For an arrival, the revision at which the former group closed the keys. This group lacks their changes up to that revision. Null for
/// a closing.
/// </param>
internal sealed record SliceEvent(KeyInterval Keys, long? ClosedAt)
{
    /// <summary>Whether the keys come from a backup, so that no group has their changes.</summary>
    public bool IsRestore { get; init; }

    /// <summary>Returns null for any other change.</summary>
    public static SliceEvent? FromChange(in KeyChange change)
    {
        if (change.Kind != KeyChangeKind.Set || !SystemKeys.IsSliceEvent(change.Record.KeySpan))
        {
            return null;
        }

        var reader = new FieldReader(change.Record.Value);
        return new SliceEvent(reader.Interval(), reader.Number() is > 0 and var revision ? revision : null)
        {
            IsRestore = reader.Number() > 0,
        };
    }

    public KeyValueRecord ToRecord(long revision)
    {
        var value = new FieldWriter().Interval(Keys).Number(ClosedAt ?? 0);
        value = IsRestore ? value.Number(1) : value;
        return KeyValueRecord.Create(new RecordView(SystemKeys.SliceEvent, value.ToArray(), revision, revision, version: 1));
    }

    public bool Affects(ReadOnlyMemory<byte> prefix) => !Keys.Intersect(KeyInterval.ForPrefix(prefix)).IsEmpty;
}
