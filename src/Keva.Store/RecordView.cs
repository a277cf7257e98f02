namespace Keva.Store;

/// <summary>
/// A record in a borrowed buffer, such as a row of a checkpoint or a part of a snapshot chunk. The view is only for immediate use: the
/// state machine copies it into a <see cref="KeyValueRecord"/>. The value and the version are in their stored form, which includes the
/// <see cref="Lifetime"/>.
/// </summary>
internal readonly ref struct RecordView
{
    public RecordView(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long createRevision, long modRevision, long version)
    {
        Key = key;
        Value = value;
        CreateRevision = createRevision;
        ModRevision = modRevision;
        Version = version;
    }

    public ReadOnlySpan<byte> Key { get; }

    public ReadOnlySpan<byte> Value { get; }

    /// <inheritdoc cref="KeyValueRecord.CreateRevision"/>
    public long CreateRevision { get; }

    /// <inheritdoc cref="KeyValueRecord.ModRevision"/>
    public long ModRevision { get; }

    public long Version { get; }

    /// <summary>The first bytes of the stored value, if they are stored separately and are not part of <see cref="Value"/>.</summary>
    internal ReadOnlySpan<byte> ValuePrefix { get; init; }

    internal int ValueLength => checked(ValuePrefix.Length + Value.Length);

    /// <summary>
    /// Whether a state machine could have produced this record. Check this property for every record that comes from outside.
    /// </summary>
    public bool IsWellFormed =>
        !Key.IsEmpty && CreateRevision >= 1 && ModRevision >= CreateRevision && Lifetime.VersionOf(Version) >= 1
        && Lifetime.SizeOf(Version) is >= 0 and var size && size <= ValueLength;
}
