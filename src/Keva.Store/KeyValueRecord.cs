using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Keva.Store;

/// <summary>
/// A key with its value, revisions and version. A record never changes: each change of a key makes a new record. So readers on any thread
/// can use the memory of a value without copying it. <c>default</c> stands for "no record".
/// </summary>
/// <remarks>
/// A record is a range of bytes in an array, and this struct only points to the range. So no key needs an object of its own, which saves
/// the garbage collector most of its work once there are millions of keys. The record's hash is computed directly from that range, without
/// copying it. Layout, little endian:
/// <code>
/// released : byte | value length : int32 | content hash : 16 bytes | key length : int32
/// | create : int64 | mod : int64 | version : int64 | key | value
/// </code>
/// The first byte belongs to <see cref="RecordMemory"/> and is not part of the record. The content hash is the first half of SHA-256 over
/// all bytes that follow it. The content hash is stored because it must be subtracted from the state hash when the record is replaced or
/// deleted. Storing it costs sixteen bytes per key, and halves the hashing work.
/// </remarks>
public readonly struct KeyValueRecord : IEquatable<KeyValueRecord>
{
    private const int HashSize = 16;
    private const int ValueLengthAt = 1;
    private const int HashAt = ValueLengthAt + 4;
    private const int KeyLengthAt = HashAt + HashSize;
    private const int CreateRevisionAt = KeyLengthAt + 4;
    private const int ModRevisionAt = CreateRevisionAt + 8;
    private const int VersionAt = ModRevisionAt + 8;
    private const int KeyAt = VersionAt + 8;

    // Creating a hasher takes longer than hashing a record, so each thread creates only one.
    [ThreadStatic]
    private static IncrementalHash? hasher;

    private readonly byte[]? memory;
    private readonly int start;

    private KeyValueRecord(byte[] memory, int start)
    {
        this.memory = memory;
        this.start = start;
    }

    public bool IsNone => memory is null;

    public ReadOnlyMemory<byte> Key => memory.AsMemory(start + KeyAt, KeyLength);

    public ReadOnlyMemory<byte> Value => KeptValue[Lifetime.SizeOf(KeptVersion)..];

    /// <summary>The value as it is stored: the record's <see cref="Lifetime"/>, if it has one, precedes the value.</summary>
    public ReadOnlyMemory<byte> KeptValue => memory.AsMemory(start + KeyAt + KeyLength, ValueLength);

    /// <summary>
    /// The revision of the store at which the key was created, at least 1. If a key was deleted and set again, this is the revision at
    /// which it was set again.
    /// </summary>
    public long CreateRevision => BinaryPrimitives.ReadInt64LittleEndian(memory.AsSpan(start + CreateRevisionAt));

    /// <summary>The revision of the store at which the value was last set.</summary>
    public long ModRevision => BinaryPrimitives.ReadInt64LittleEndian(memory.AsSpan(start + ModRevisionAt));

    /// <summary>How many times the value was set since the key was created. The first value has version 1.</summary>
    public long Version => Lifetime.VersionOf(KeptVersion);

    /// <summary>
    /// The version as it is stored: its highest byte says which parts of a lifetime precede the value (see <see cref="Lifetime"/>).
    /// </summary>
    public long KeptVersion => BinaryPrimitives.ReadInt64LittleEndian(memory.AsSpan(start + VersionAt));

    public Lifetime Lifetime => Lifetime.Read(KeptVersion, ValueSpan);

    public RecordView View => new(KeySpan, ValueSpan, CreateRevision, ModRevision, KeptVersion);

    internal ReadOnlySpan<byte> KeySpan => memory.AsSpan(start + KeyAt, KeyLength);

    /// <summary>The size of the key plus the value, in bytes.</summary>
    internal int ContentSize => KeyLength + ValueLength;

    /// <summary>The size of the whole record, in bytes.</summary>
    internal int Size => KeyAt + ContentSize;

    /// <summary>The array that contains the record, alone or with others.</summary>
    internal byte[] Memory => memory!;

    /// <summary>
    /// Whether the state no longer contains the record. Only <see cref="RecordMemory"/>, which owns the record's memory, may use this flag.
    /// </summary>
    internal bool IsReleased => memory![start] != 0;

    /// <summary>The hash that this record adds to the hash of the state.</summary>
    internal UInt128 ContentHash => BinaryPrimitives.ReadUInt128LittleEndian(memory.AsSpan(start + HashAt));

    /// <summary>Whether this is a key without a value, revisions or version: see <see cref="KeyOnly(ReadOnlySpan{byte})"/>.</summary>
    internal bool IsKeyOnly => KeptVersion == 0;

    /// <summary>Whether the record has a <see cref="Lifetime"/> and so may be removed automatically.</summary>
    internal bool IsLimited => KeptVersion != Version;

    private int KeyLength => BinaryPrimitives.ReadInt32LittleEndian(memory.AsSpan(start + KeyLengthAt));

    private int ValueLength => BinaryPrimitives.ReadInt32LittleEndian(memory.AsSpan(start + ValueLengthAt));

    private ReadOnlySpan<byte> ValueSpan => memory.AsSpan(start + KeyAt + KeyLength, ValueLength);

    private ReadOnlySpan<byte> Bytes => memory.AsSpan(start, Size);

    /// <summary>
    /// Copies key and value into a record with an array of its own. The key and the value usually lie in a network or journal buffer of up
    /// to several megabytes, and a reference to them would keep the whole buffer alive. The copy is cheap: it takes nanoseconds, while
    /// hashing the record takes hundreds of nanoseconds.
    /// </summary>
    public static KeyValueRecord Create(RecordView view) => At(GC.AllocateUninitializedArray<byte>(SizeOf(view)), 0).Write(view);

    /// <summary>How many bytes a record with this content takes.</summary>
    internal static int SizeOf(RecordView view) => checked(KeyAt + view.Key.Length + view.ValueLength);

    /// <summary>
    /// Writes a record to the memory that this struct points to. No other thread may have a reference to that memory yet.
    /// </summary>
    internal KeyValueRecord Write(RecordView view)
    {
        StoreInvariant.Check(view.IsWellFormed, "a record has a key, rising revisions and a version");
        var bytes = memory.AsSpan(start, SizeOf(view));
        bytes[0] = 0;
        BinaryPrimitives.WriteInt32LittleEndian(bytes[ValueLengthAt..], view.ValueLength);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[KeyLengthAt..], view.Key.Length);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[CreateRevisionAt..], view.CreateRevision);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[ModRevisionAt..], view.ModRevision);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[VersionAt..], view.Version);
        view.Key.CopyTo(bytes[KeyAt..]);
        view.Front.CopyTo(bytes[(KeyAt + view.Key.Length)..]);
        view.Value.CopyTo(bytes[(KeyAt + view.Key.Length + view.Front.Length)..]);
        BinaryPrimitives.WriteUInt128LittleEndian(bytes[HashAt..], HashContent(bytes));
        return this;
    }

    /// <summary>Points to the record at this offset in the array. The record's bytes need not have been written yet.</summary>
    internal static KeyValueRecord At(byte[] memory, int start) => new(memory, start);

    /// <summary>
    /// Creates a record that has only a key. Such records serve as separators in the B+ tree, and as markers of deleted keys in checkpoint
    /// deltas. Their version is zero, which no real record has.
    /// </summary>
    internal static KeyValueRecord KeyOnly(ReadOnlySpan<byte> key) => KeyOnly([], key);

    /// <summary>Creates a record that has only a key, by concatenating the two parts.</summary>
    internal static KeyValueRecord KeyOnly(ReadOnlySpan<byte> beginning, ReadOnlySpan<byte> rest)
    {
        var record = new byte[KeyAt + beginning.Length + rest.Length];
        BinaryPrimitives.WriteInt32LittleEndian(record.AsSpan(KeyLengthAt), beginning.Length + rest.Length);
        beginning.CopyTo(record.AsSpan(KeyAt));
        rest.CopyTo(record.AsSpan(KeyAt + beginning.Length));
        return new KeyValueRecord(record, 0);
    }

    /// <inheritdoc cref="IsReleased"/>
    internal void MarkReleased() => memory![start] = 1;

    /// <summary>Copies the record into the target array at the given offset.</summary>
    internal KeyValueRecord CopyTo(byte[] target, int at)
    {
        Bytes.CopyTo(target.AsSpan(at));
        return new KeyValueRecord(target, at);
    }

    /// <summary>Whether both are the same record in memory, and not only equal records.</summary>
    internal bool IsSamePlace(KeyValueRecord other) => ReferenceEquals(memory, other.memory) && start == other.start;

    /// <summary>Computes the content hash from the bytes, without trusting the stored one.</summary>
    internal UInt128 RecomputeContentHash() => HashContent(Bytes);

    public bool Equals(KeyValueRecord other) =>
        IsSamePlace(other) || (!IsNone && !other.IsNone && Bytes[1..].SequenceEqual(other.Bytes[1..]));

    public override bool Equals(object? obj) => obj is KeyValueRecord other && Equals(other);

    public override int GetHashCode() => IsNone ? 0 : ModRevision.GetHashCode();

    public static bool operator ==(KeyValueRecord left, KeyValueRecord right) => left.Equals(right);

    public static bool operator !=(KeyValueRecord left, KeyValueRecord right) => !left.Equals(right);

    private static UInt128 HashContent(ReadOnlySpan<byte> bytes)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        hasher ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hasher.AppendData(bytes[KeyLengthAt..]);
        hasher.GetHashAndReset(digest);
        return BinaryPrimitives.ReadUInt128LittleEndian(digest);
    }
}
