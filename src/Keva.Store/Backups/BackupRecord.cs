using System.Buffers.Binary;

namespace Keva.Store.Backups;

/// <summary>
/// A record in a backup. This format never changes, even if a release changes how it stores records in memory or in its own files. In a
/// backup, the expiry time is a separate field, whereas the store puts the expiry time in front of the value.
/// </summary>
/// <remarks>
/// Little endian:
/// <code>
/// key length : uint32 | value length : uint32 | create : int64 | mod : int64 | version : int64 | expiry : int64 | key | value
/// </code>
/// </remarks>
internal readonly ref struct BackupRecord
{
    private const int ValueLengthAt = 4;
    private const int CreateRevisionAt = 8;
    private const int ModRevisionAt = 16;
    private const int VersionAt = 24;
    private const int ExpiryAt = 32;
    private const int KeyAt = 40;

    public ReadOnlySpan<byte> Key { get; private init; }

    public ReadOnlySpan<byte> Value { get; private init; }

    /// <inheritdoc cref="KeyValueRecord.CreateRevision"/>
    public long CreateRevision { get; private init; }

    /// <inheritdoc cref="KeyValueRecord.ModRevision"/>
    public long ModRevision { get; private init; }

    /// <inheritdoc cref="KeyValueRecord.Version"/>
    public long Version { get; private init; }

    /// <inheritdoc cref="Lifetime.EndsAt"/>
    public long EndsAt { get; private init; }

    /// <summary>Whether the record belongs to a user, and not to the store itself.</summary>
    public bool IsOfUser => !SystemKeys.Contains(Key);

    /// <summary>How many bytes <see cref="Write"/> needs.</summary>
    public int Size => checked(KeyAt + Key.Length + Value.Length);

    /// <summary>
    /// Converts a stored record for a backup. Returns false if the record would be meaningless in another cluster. That applies to records
    /// that belong to a session, and to all of the store's internal records except access tokens and versions.
    /// </summary>
    public static bool TryOf(RecordView kept, out BackupRecord record)
    {
        var lifetime = Lifetime.Read(kept.Version, kept.Value);
        if (!SystemKeys.OutlivesCluster(kept.Key) || lifetime.Session != UInt128.Zero)
        {
            record = default;
            return false;
        }

        record = new BackupRecord
        {
            Key = kept.Key,
            Value = kept.Value[Lifetime.SizeOf(kept.Version)..],
            CreateRevision = kept.CreateRevision,
            ModRevision = kept.ModRevision,
            Version = Lifetime.VersionOf(kept.Version),
            EndsAt = lifetime.EndsAt,
        };
        return true;
    }

    /// <summary>
    /// Reads the next record. Key and value point into the given bytes. Returns false if the bytes are not a valid record of a store.
    /// </summary>
    public static bool TryRead(scoped ref ReadOnlySpan<byte> bytes, out BackupRecord record)
    {
        record = default;
        if (bytes.Length < KeyAt)
        {
            return false;
        }

        var keyLength = BinaryPrimitives.ReadUInt32LittleEndian(bytes);
        var valueLength = BinaryPrimitives.ReadUInt32LittleEndian(bytes[ValueLengthAt..]);
        if ((ulong)keyLength + valueLength > (ulong)(bytes.Length - KeyAt))
        {
            return false;
        }

        var end = KeyAt + (int)keyLength + (int)valueLength;
        record = new BackupRecord
        {
            Key = bytes.Slice(KeyAt, (int)keyLength),
            Value = bytes[(KeyAt + (int)keyLength)..end],
            CreateRevision = BinaryPrimitives.ReadInt64LittleEndian(bytes[CreateRevisionAt..]),
            ModRevision = BinaryPrimitives.ReadInt64LittleEndian(bytes[ModRevisionAt..]),
            Version = BinaryPrimitives.ReadInt64LittleEndian(bytes[VersionAt..]),
            EndsAt = BinaryPrimitives.ReadInt64LittleEndian(bytes[ExpiryAt..]),
        };
        bytes = bytes[end..];
        return record.IsWellFormed;
    }

    /// <summary>The record that a change of the kind <see cref="ChangeKind.Set"/> has written.</summary>
    internal static BackupRecord Of(scoped in Change change) => new()
    {
        Key = change.Key,
        Value = change.Value,
        CreateRevision = change.CreateRevision,
        ModRevision = change.Revision,
        Version = change.Version,
        EndsAt = change.EndsAt,
    };

    internal BackupRecord WithDeadline(long endsAt) => this with { EndsAt = endsAt };

    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(destination, (uint)Key.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[ValueLengthAt..], (uint)Value.Length);
        BinaryPrimitives.WriteInt64LittleEndian(destination[CreateRevisionAt..], CreateRevision);
        BinaryPrimitives.WriteInt64LittleEndian(destination[ModRevisionAt..], ModRevision);
        BinaryPrimitives.WriteInt64LittleEndian(destination[VersionAt..], Version);
        BinaryPrimitives.WriteInt64LittleEndian(destination[ExpiryAt..], EndsAt);
        Key.CopyTo(destination[KeyAt..]);
        Value.CopyTo(destination[(KeyAt + Key.Length)..]);
    }

    /// <summary>Copies the record into the form that a state machine uses.</summary>
    public KeyValueRecord ToState()
    {
        Span<byte> front = stackalloc byte[Lifetime.MaxSize];
        var keptVersion = new Lifetime(EndsAt, UInt128.Zero).Write(ref front, Version);
        return KeyValueRecord.Create(new RecordView(Key, Value, CreateRevision, ModRevision, keptVersion) { ValuePrefix = front });
    }

    private bool IsWellFormed =>
        !Key.IsEmpty && SystemKeys.OutlivesCluster(Key) && CreateRevision >= 1 && ModRevision >= CreateRevision
        && Version >= 1 && Version == Lifetime.VersionOf(Version) && EndsAt >= 0;
}
