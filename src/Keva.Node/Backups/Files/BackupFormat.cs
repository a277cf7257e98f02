namespace Keva.Node.Backups.Files;

/// <summary>
/// A backup is a stream of frames, so the writer need not know the total length in advance. docs/development/STORAGE.md describes
/// the format for people who read backups with programs of their own. Released versions of Keva write this format, so it must never
/// change. Readers ignore unknown properties of the description. Any other addition needs a new format version number.
/// </summary>
internal static class BackupFormat
{
    public const uint First = 1;

    /// <summary>Adds the records of versions. Only a backup that has them gets this format.</summary>
    public const uint Latest = 2;

    /// <summary>The size of a frame's header, which holds the kind of the frame and the number of bytes that follow.</summary>
    public const int FrameHeaderSize = 1 + sizeof(uint);

    /// <summary>Marks the first frame, which holds the description of the backup as JSON.</summary>
    public const byte Description = (byte)'d';

    /// <summary>Marks a frame that holds records, ordered by key.</summary>
    public const byte Records = (byte)'r';

    /// <summary>Marks the last frame, which holds the number of records, and the SHA-256 of all bytes before the hash.</summary>
    public const byte End = (byte)'e';

    public const int EndSize = sizeof(long) + HashSize;
    public const int HashSize = 32;

    /// <summary>
    /// The maximum size of a frame. It exceeds the size of a record with the largest key and value that any settings allow.
    /// </summary>
    public const int MaxFrame = 64 << 20;

    public const int PreambleSize = 12;

    /// <summary>
    /// The first bytes of a backup. Like PNG's signature, they contain a non-ASCII byte and line endings. Copying the file in text mode
    /// changes these bytes, so the reader detects the damage.
    /// </summary>
    public static ReadOnlySpan<byte> Magic => [0x89, (byte)'K', (byte)'e', (byte)'v', (byte)'a', 0x0d, 0x0a, 0x1a];
}
