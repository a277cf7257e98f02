using System.Buffers.Binary;

namespace Keva.Store;

/// <summary>
/// Says when the store removes a record automatically: at an expiry time, when a session ends, or at whichever comes first. <c>default</c>
/// means never.
/// </summary>
/// <param name="EndsAt">
/// When the record expires, in milliseconds since 1970; 0 for never. After that time, the next <see cref="Commands.EndDueCommand"/> removes
/// the record.
/// </param>
/// <param name="Session">The session that the record belongs to; 0 for none. When the session ends, the store removes the record.</param>
/// <remarks>
/// Wherever a record is stored or sent, the highest byte of its version says which parts of a lifetime the record has: 1 for a time, 2 for
/// a session, 3 for both. These parts are stored in front of the value. The time takes 8 bytes, and the session takes 16 bytes. A record
/// without a lifetime has the same bytes as before lifetimes existed, so no format had to change.
/// </remarks>
public readonly record struct Lifetime(long EndsAt, UInt128 Session)
{
    /// <summary>The longest time to live, in milliseconds: a hundred years. Adding it to a time cannot overflow.</summary>
    public const long Longest = 100L * 365 * 24 * 60 * 60 * 1000;

    internal const int MaxSize = ExpirySize + SessionSize;
    internal const int MarksShift = 56;

    private const int ExpirySize = sizeof(long);
    private const int SessionSize = 16;
    private const long ExpiryMark = 1L << MarksShift;
    private const long SessionMark = 2L << MarksShift;

    /// <summary><see cref="EndsAt"/> as a date; null for never.</summary>
    public DateTimeOffset? EndDate => EndsAt == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(EndsAt);

    /// <summary>The version without the flags in its highest byte.</summary>
    internal static long VersionOf(long keptVersion) => keptVersion & (ExpiryMark - 1);

    /// <summary>How many bytes of lifetime precede the value; -1 if the flags in the version are invalid.</summary>
    internal static int SizeOf(long keptVersion) => ((keptVersion & ~RecordHash.FastMark) >> MarksShift) switch
    {
        0 => 0,
        1 => ExpirySize,
        2 => SessionSize,
        3 => ExpirySize + SessionSize,
        _ => -1,
    };

    internal static Lifetime Read(long keptVersion, ReadOnlySpan<byte> keptValue)
    {
        var endsAt = 0L;
        if ((keptVersion & ExpiryMark) != 0)
        {
            endsAt = BinaryPrimitives.ReadInt64LittleEndian(keptValue);
            keptValue = keptValue[ExpirySize..];
        }

        return new Lifetime(
            endsAt, (keptVersion & SessionMark) != 0 ? BinaryPrimitives.ReadUInt128LittleEndian(keptValue) : UInt128.Zero);
    }

    /// <summary>
    /// Writes the lifetime that precedes the value, and shortens <paramref name="front"/> to the bytes written.
    /// </summary>
    /// <returns>The version with the lifetime flags in its highest byte.</returns>
    internal long Write(ref Span<byte> front, long version)
    {
        var size = 0;
        if (EndsAt != 0)
        {
            BinaryPrimitives.WriteInt64LittleEndian(front, EndsAt);
            version |= ExpiryMark;
            size = ExpirySize;
        }

        if (Session != UInt128.Zero)
        {
            BinaryPrimitives.WriteUInt128LittleEndian(front[size..], Session);
            version |= SessionMark;
            size += SessionSize;
        }

        front = front[..size];
        return version;
    }
}
