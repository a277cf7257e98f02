using System.Buffers;

namespace Keva.Store.Backups;

/// <summary>The numbers are part of the format of change files.</summary>
internal enum ChangeKind : byte
{
    Set = 1,

    /// <summary>Also stands for a write that binds the key to a session, because backups have no keys of sessions.</summary>
    Deleted = 2,

    Expired = 3,

    /// <summary>
    /// The value with this create revision and version has got a new deadline. A renewal takes no revision, so the change's revision only
    /// orders it among the other changes of its key.
    /// </summary>
    Renewed = 4,

    /// <summary>A <see cref="DeletedRange"/>.</summary>
    RangeDeleted = 5,

    /// <summary>The value is a new <see cref="GroupList"/>.</summary>
    Groups = 6,

    /// <summary>A <see cref="PositionRecord"/>.</summary>
    Applied = 7,

    /// <summary>
    /// All changes up to the revision precede this record. <see cref="Change.EndsAt"/> is a time at which they had all been made.
    /// <see cref="Change.Version"/> and <see cref="Change.CreateRevision"/> are further times, or 0 in the files of release 1.1.0.
    /// </summary>
    Moment = 8,
}

/// <summary>
/// What turns one backup into a later one. Unlike a <see cref="KeyChange"/>, it carries all that a backup knows about a key.
/// </summary>
/// <remarks>
/// The numbers are <see cref="Varint"/>s:
/// <code>
/// kind : byte | revision | create revision | version | expiry | key length | value length | key | value
/// </code>
/// </remarks>
internal readonly ref struct Change(ChangeKind kind, long revision)
{
    // Adding two such numbers cannot overflow.
    private const long MaxNumber = long.MaxValue / 4;
    private const int MaxVarintBytes = 9;

    public ChangeKind Kind { get; } = kind;

    public long Revision { get; } = revision;

    public ReadOnlySpan<byte> Key { get; init; }

    public ReadOnlySpan<byte> Value { get; init; }

    public long CreateRevision { get; init; }

    public long Version { get; init; }

    /// <inheritdoc cref="Lifetime.EndsAt"/>
    public long EndsAt { get; init; }

    /// <summary>Whether the change concerns exactly one key.</summary>
    public bool IsOfKey => Kind <= ChangeKind.Renewed;

    public int Size => 1 + Varint.SizeOf(Revision) + Varint.SizeOf(CreateRevision) + Varint.SizeOf(Version) + Varint.SizeOf(EndsAt)
        + Varint.SizeOf(Key.Length) + Varint.SizeOf(Value.Length) + Key.Length + Value.Length;

    private bool IsWellFormed => Kind switch
    {
        ChangeKind.Set or ChangeKind.Renewed => IsKeyValid && CreateRevision >= 1 && Revision >= CreateRevision
            && Version >= 1 && Version == Lifetime.VersionOf(Version),
        ChangeKind.Deleted or ChangeKind.Expired => IsKeyValid,
        ChangeKind.RangeDeleted => DeletedRange.From(this) is not null,
        ChangeKind.Groups => GroupList.Decode(Value.ToArray()) is not null,
        ChangeKind.Applied => GroupPosition.Decode(Value.ToArray()) is not null,
        ChangeKind.Moment => EndsAt <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds(),
        _ => false,
    };

    private bool IsKeyValid => !Key.IsEmpty && SystemKeys.OutlivesCluster(Key);

    /// <summary>Whether the bytes are a sequence of valid changes.</summary>
    public static bool AreValid(ReadOnlySpan<byte> changes)
    {
        while (!changes.IsEmpty)
        {
            if (!TryRead(ref changes, out var change) || !change.IsWellFormed)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Reads the next change; false at the end. Key and value point into the bytes. Check bytes from outside with <see cref="AreValid"/>.
    /// </summary>
    public static bool TryRead(scoped ref ReadOnlySpan<byte> bytes, out Change change)
    {
        change = default;
        var at = 1;
        Span<long> numbers = stackalloc long[6];
        foreach (ref var number in numbers)
        {
            if ((number = ReadNumber(bytes, ref at)) < 0)
            {
                return false;
            }
        }

        var (keyLength, valueLength) = (numbers[4], numbers[5]);
        if (keyLength + valueLength > bytes.Length - at)
        {
            return false;
        }

        change = new Change((ChangeKind)bytes[0], numbers[0])
        {
            CreateRevision = numbers[1],
            Version = numbers[2],
            EndsAt = numbers[3],
            Key = bytes.Slice(at, (int)keyLength),
            Value = bytes.Slice(at + (int)keyLength, (int)valueLength),
        };
        bytes = bytes[(at + (int)(keyLength + valueLength))..];
        return true;
    }

    /// <summary>Writes <see cref="Size"/> bytes.</summary>
    public void Write(Span<byte> target)
    {
        target[0] = (byte)Kind;
        var at = 1;
        foreach (var number in (ReadOnlySpan<long>)[Revision, CreateRevision, Version, EndsAt, Key.Length, Value.Length])
        {
            Varint.Write(target, ref at, number);
        }

        Key.CopyTo(target[at..]);
        Value.CopyTo(target[(at + Key.Length)..]);
    }

    public void AppendTo(IBufferWriter<byte> target)
    {
        Write(target.GetSpan(Size));
        target.Advance(Size);
    }

    /// <summary>Returns -1 if the bytes end too early, or the number is too large.</summary>
    private static long ReadNumber(ReadOnlySpan<byte> bytes, ref int at)
    {
        var number = 0L;
        for (var count = 0; count < MaxVarintBytes && at < bytes.Length; count++)
        {
            var next = bytes[at++];
            number |= (long)(next & 0x7f) << (7 * count);
            if (next < 0x80)
            {
                return number <= MaxNumber ? number : -1;
            }
        }

        return -1;
    }
}
