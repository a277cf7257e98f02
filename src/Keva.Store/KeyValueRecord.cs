using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Keva.Store;

/// <summary>
/// A key with its value, revisions and version. A record never changes: each change of a key makes a new record. So readers on any thread
/// can use the memory of a value without copying it. <c>default</c> stands for "no record".
/// </summary>
/// <remarks>
/// A record is a range of bytes in an array, and this struct only points to the range. So no key needs an object of its own, which saves
/// the garbage collector most of its work once there are millions of keys. The layout exists only in memory. Its numbers have a variable
/// length (<see cref="Varint"/>):
/// <code>
/// flags : byte | key length | key | value length | value | mod revision | mod revision - create revision | version | hash : 16 bytes
/// </code>
/// When a record is replaced or deleted, its <see cref="RecordHash"/> must be subtracted from the state hash. A long record stores its
/// hash. A short record does not, because its hash is quick to compute and would take a large share of its memory. The exception is a
/// key that is often overwritten: hashing each of its records twice would slow down writes. A record outside of a state stores no hash.
/// </remarks>
public readonly struct KeyValueRecord : IEquatable<KeyValueRecord>
{
    private const int HashSize = 16;
    private const int FirstFrequentVersion = 8;

    // The two lowest flags say which parts of a lifetime precede the value.
    private const int LifetimeFlags = 3;
    private const int KeyOnlyFlag = 4;
    private const int ReleasedFlag = 8;
    private const int FastHashFlag = (int)(RecordHash.FastMark >> Lifetime.MarksShift);
    private const int StoredHashFlag = 32;

    // A byte array or a BorrowingRecord. A third field would make each slot of the tree larger.
    private readonly object? owner;
    private readonly int start;

    private KeyValueRecord(object owner, int start)
    {
        this.owner = owner;
        this.start = start;
    }

    public bool IsNone => owner is null;

    public ReadOnlyMemory<byte> Key => Memory.AsMemory(FindKey(out var length), length);

    public ReadOnlyMemory<byte> Value => KeptValue[Lifetime.SizeOf(Marks)..];

    /// <summary>The value as it is stored: the record's <see cref="Lifetime"/>, if it has one, precedes the value.</summary>
    public ReadOnlyMemory<byte> KeptValue =>
        owner is BorrowingRecord large ? large.Value : Memory.AsMemory(FindValue(out var length), length);

    /// <summary>
    /// The revision of the store at which the key was created, at least 1. If a key was deleted and set again, this is the revision at
    /// which it was set again.
    /// </summary>
    public long CreateRevision => ReadNumbers().Create;

    /// <summary>The revision of the store at which the value was last set.</summary>
    public long ModRevision => ReadNumbers().Mod;

    /// <summary>How many times the value was set since the key was created. The first value has version 1.</summary>
    public long Version => ReadNumbers().Version;

    /// <summary>
    /// The version as it is stored: its highest byte says which parts of a lifetime precede the value (see <see cref="Lifetime"/>), and
    /// which hash the record has.
    /// </summary>
    public long KeptVersion => Version | Marks;

    public Lifetime Lifetime => HasLifetime ? Lifetime.Read(Marks, ValueSpan) : default;

    internal RecordView View
    {
        get
        {
            var (create, mod, version, _) = ReadNumbers();
            return new RecordView(KeySpan, ValueSpan, create, mod, version | Marks);
        }
    }

    internal ReadOnlySpan<byte> KeySpan => Memory.AsSpan(FindKey(out var length), length);

    /// <summary>The size of the key plus the value, in bytes.</summary>
    internal int ContentSize => KeySpan.Length + ValueSpan.Length;

    /// <summary>The size of the whole record, in bytes.</summary>
    internal int Size => ReadNumbers().End - start + (HasHash ? HashSize : 0) + (owner is BorrowingRecord large ? large.Value.Length : 0);

    /// <summary>The array that contains the record, alone or with others. A borrowed value lies elsewhere.</summary>
    internal byte[] Memory => owner is BorrowingRecord large ? large.Rest : Unsafe.As<byte[]>(owner!);

    /// <summary>
    /// Whether the state no longer contains the record. Only <see cref="RecordArena"/>, which owns the record's memory, may use this flag.
    /// </summary>
    internal bool IsReleased => (Flags & ReleasedFlag) != 0;

    /// <summary>The hash that this record adds to the hash of the state.</summary>
    internal UInt128 ContentHash =>
        HasHash ? BinaryPrimitives.ReadUInt128LittleEndian(Memory.AsSpan(ReadNumbers().End)) : RecomputeContentHash();

    /// <summary>Whether this is a key without a value, revisions or version: see <see cref="KeyOnly(ReadOnlySpan{byte})"/>.</summary>
    internal bool IsKeyOnly => (Flags & KeyOnlyFlag) != 0;

    /// <summary>Whether the record has a <see cref="Lifetime"/> and so may be removed automatically.</summary>
    internal bool HasLifetime => (Flags & LifetimeFlags) != 0;

    private int Flags => Memory[start];

    private bool HasHash => (Flags & StoredHashFlag) != 0;

    private long Marks => (long)(Flags & (LifetimeFlags | FastHashFlag)) << Lifetime.MarksShift;

    private ReadOnlySpan<byte> ValueSpan => KeptValue.Span;

    /// <summary>
    /// Copies key and value into a record with an array of its own. The key and the value usually lie in a network or journal buffer of up
    /// to several megabytes, and a reference to them would keep the whole buffer alive.
    /// </summary>
    internal static KeyValueRecord Create(RecordView view) =>
        At(GC.AllocateUninitializedArray<byte>(SizeWithoutHash(view)), 0).WriteFields(view);

    /// <summary>Creates a record for a state that refers to the value, instead of copying it. The value must never change.</summary>
    /// <param name="rest">The record with an empty value, and without a lifetime.</param>
    internal static KeyValueRecord Borrow(RecordView rest, ReadOnlyMemory<byte> value) =>
        new KeyValueRecord(new BorrowingRecord(new byte[SizeWithoutHash(rest) + HashSize], value), 0).WriteFields(rest).WriteHash();

    /// <summary>How many bytes <see cref="Write"/> needs.</summary>
    internal static int SizeOf(RecordView view) => checked(SizeWithoutHash(view) + (StoresHash(view) ? HashSize : 0));

    /// <summary>
    /// Writes a record of a state to the memory that this struct points to. No other thread may have a reference to that memory yet.
    /// </summary>
    internal KeyValueRecord Write(RecordView view) => StoresHash(view) ? WriteFields(view).WriteHash() : WriteFields(view);

    /// <summary>Points to the record at this offset in the array. The record's bytes need not have been written yet.</summary>
    internal static KeyValueRecord At(byte[] memory, int start) => new(memory, start);

    /// <summary>The inverse of <see cref="Detach"/>.</summary>
    internal static KeyValueRecord FromDetached(object? detached) => detached is null ? default : new(detached, 0);

    /// <summary>Returns an object that holds only this record, which is a copy if the record lies in a segment; null for none.</summary>
    internal object? Detach() => owner is byte[] bytes && bytes.Length != Size ? CopyTo(new byte[Size], 0).owner : owner;

    /// <summary>
    /// Creates a record that has only a key. Such records serve as separators in the B+ tree, and as markers of deleted keys in checkpoint
    /// deltas. Their version is zero, which no real record has.
    /// </summary>
    internal static KeyValueRecord KeyOnly(ReadOnlySpan<byte> key) => KeyOnly([], key);

    /// <summary>Creates a record that has only a key, by concatenating the two parts.</summary>
    internal static KeyValueRecord KeyOnly(ReadOnlySpan<byte> beginning, ReadOnlySpan<byte> rest)
    {
        // The value length, the two revisions and the version are zero, and take one byte each.
        const int Zeros = 4;
        var length = beginning.Length + rest.Length;
        var at = 0;
        var bytes = new byte[1 + Varint.SizeOf(length) + length + Zeros];
        bytes[at++] = KeyOnlyFlag;
        Varint.Write(bytes, ref at, length);
        Append(bytes, ref at, beginning);
        Append(bytes, ref at, rest);
        return new KeyValueRecord(bytes, 0);
    }

    /// <inheritdoc cref="IsReleased"/>
    internal void MarkReleased() => Memory[start] |= ReleasedFlag;

    /// <summary>Copies a record that borrows no value into the target array at the given offset.</summary>
    internal KeyValueRecord CopyTo(byte[] target, int at)
    {
        Memory.AsSpan(start, Size).CopyTo(target.AsSpan(at));
        return new KeyValueRecord(target, at);
    }

    /// <summary>Whether both are the same record in memory, and not only equal records.</summary>
    internal bool IsSameLocation(KeyValueRecord other) => ReferenceEquals(owner, other.owner) && start == other.start;

    /// <summary>Computes the content hash from the bytes, without trusting the stored one.</summary>
    internal UInt128 RecomputeContentHash() => RecordHash.Of(View);

    public bool Equals(KeyValueRecord other) =>
        IsSameLocation(other)
        || (!IsNone && !other.IsNone && (CreateRevision, ModRevision, Version) == (other.CreateRevision, other.ModRevision, other.Version)
            && (Flags & LifetimeFlags) == (other.Flags & LifetimeFlags)
            && KeySpan.SequenceEqual(other.KeySpan) && ValueSpan.SequenceEqual(other.ValueSpan));

    public override bool Equals(object? obj) => obj is KeyValueRecord other && Equals(other);

    public override int GetHashCode() => IsNone ? 0 : ModRevision.GetHashCode();

    public static bool operator ==(KeyValueRecord left, KeyValueRecord right) => left.Equals(right);

    public static bool operator !=(KeyValueRecord left, KeyValueRecord right) => !left.Equals(right);

    private static bool StoresHash(RecordView view) =>
        view.Key.Length + view.ValueLength >= RecordHash.ShortContent || Lifetime.VersionOf(view.Version) >= FirstFrequentVersion;

    private static int SizeWithoutHash(RecordView view) => checked(
        1 + Varint.SizeOf(view.Key.Length) + view.Key.Length + Varint.SizeOf(view.ValueLength) + view.ValueLength
        + Varint.SizeOf(view.ModRevision) + Varint.SizeOf(view.ModRevision - view.CreateRevision)
        + Varint.SizeOf(Lifetime.VersionOf(view.Version)));

    private KeyValueRecord WriteFields(RecordView view)
    {
        StoreInvariant.Check(view.IsWellFormed, "a record has a key, rising revisions and a version");
        var bytes = Memory;
        var at = start;
        bytes[at++] = (byte)(view.Version >> Lifetime.MarksShift);
        Varint.Write(bytes, ref at, view.Key.Length);
        Append(bytes, ref at, view.Key);
        Varint.Write(bytes, ref at, view.ValueLength);
        Append(bytes, ref at, view.ValuePrefix);
        Append(bytes, ref at, view.Value);
        Varint.Write(bytes, ref at, view.ModRevision);
        Varint.Write(bytes, ref at, view.ModRevision - view.CreateRevision);
        Varint.Write(bytes, ref at, Lifetime.VersionOf(view.Version));
        return this;
    }

    private KeyValueRecord WriteHash()
    {
        BinaryPrimitives.WriteUInt128LittleEndian(Memory.AsSpan(ReadNumbers().End), RecomputeContentHash());
        Memory[start] |= StoredHashFlag;
        return this;
    }

    private static void Append(byte[] bytes, ref int at, ReadOnlySpan<byte> part)
    {
        part.CopyTo(bytes.AsSpan(at));
        at += part.Length;
    }

    private int FindKey(out int length)
    {
        var at = start + 1;
        length = (int)Varint.Read(Memory, ref at);
        return at;
    }

    private int FindValue(out int length)
    {
        var at = FindKey(out var keyLength) + keyLength;
        length = (int)Varint.Read(Memory, ref at);
        return at;
    }

    private (long Create, long Mod, long Version, int End) ReadNumbers()
    {
        var at = FindValue(out var length) + length;
        var mod = Varint.Read(Memory, ref at);
        var create = mod - Varint.Read(Memory, ref at);
        var version = Varint.Read(Memory, ref at);
        return (create, mod, version, at);
    }

    /// <param name="Rest">The record with an empty value.</param>
    private sealed record BorrowingRecord(byte[] Rest, ReadOnlyMemory<byte> Value);
}
