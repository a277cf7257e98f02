using System.Buffers.Binary;
using Keva.Node.Backups.Files;
using Keva.Store.Backups;

namespace Keva.Node.Backups.Changes;

/// <summary>Reads a change file, and returns only frames that it has verified. A torn last frame ends the file without an error.</summary>
/// <param name="stream">Must be seekable, and stays open. What a node adds later is not read.</param>
/// <param name="name">The name of the file in error messages.</param>
internal sealed class ChangeFileReader(Stream stream, string name)
{
    private const int ScanBytes = 64 << 10;

    private readonly long length = stream.Length;
    private byte[] buffer = [];
    private ulong chain;

    /// <summary>The hash of the last frame so far.</summary>
    public UInt128 Hash { get; private set; }

    /// <summary>Where the last verified frame ends, or else the end mark.</summary>
    public long Verified { get; private set; }

    /// <summary>After the last frame: whether the file ends with <see cref="ChangeFormat.EndMark"/>.</summary>
    public bool HasEndMark { get; private set; }

    /// <summary>After the last frame: whether a part of another frame follows.</summary>
    public bool IsTorn => Verified < length;

    /// <summary>Call this first, and only once. Returns null if the file ends before its first frame does.</summary>
    /// <exception cref="BackupException">The file is damaged, or no change file that this program can read.</exception>
    public ChangeFileHeader? Begin()
    {
        // After a power failure, a new file may have its length, but only zeros.
        var preamble = ReadUpTo(ChangeFormat.PreambleSize).Span;
        if (preamble.Length < ChangeFormat.PreambleSize || (!preamble.ContainsAnyExcept((byte)0) && HasOnlyZerosLeft()))
        {
            return null;
        }

        if (!preamble.StartsWith(ChangeFormat.Magic))
        {
            throw new BackupException($"{name} is no change file of Keva");
        }

        var format = BinaryPrimitives.ReadUInt32LittleEndian(preamble[ChangeFormat.Magic.Length..]);
        if (format is < ChangeFormat.First or > ChangeFormat.Latest)
        {
            throw new BackupException($"{name} has the format {format}. Use the version of Keva that wrote it, or a newer one");
        }

        if (length < ChangeFormat.FileOverhead)
        {
            return null;
        }

        var header = ReadFrame() is { } content ? ChangeFileHeader.Decode(content.Span) : null;
        chain = header?.Chain ?? throw Damaged(ChangeFormat.PreambleSize);
        return header;
    }

    /// <summary>Instead of <see cref="Begin"/>: continues where an earlier reader of this file has stopped.</summary>
    public void Resume(ulong chainId, long verified, UInt128 hash) =>
        (chain, Verified, Hash, stream.Position) = (chainId, verified, hash, verified);

    /// <summary>Returns the next <see cref="Change"/>s, which are valid until the next call; null at the end.</summary>
    /// <exception cref="BackupException">A frame is damaged, and is not the last one.</exception>
    public ReadOnlyMemory<byte>? Read()
    {
        var start = stream.Position;
        var content = ReadFrame();
        return content is null || Change.AreValid(content.Value.Span) ? content : throw Damaged(start);
    }

    private ReadOnlyMemory<byte>? ReadFrame()
    {
        var start = stream.Position;
        var header = ReadUpTo(ChangeFormat.FrameHeaderSize).Span;
        if (header.Length < ChangeFormat.FrameHeaderSize)
        {
            HasEndMark |= header.SequenceEqual(ChangeFormat.EndMark);
            Verified = HasEndMark ? length : Verified;
            return null;
        }

        if (ChangeFormat.LengthIn(header, chain) is not { } size)
        {
            return HasFrameLeft() ? throw Damaged(start) : null;
        }

        var frame = ReadUpTo(size + ChangeFormat.HashSize);
        if (frame.Length == size + ChangeFormat.HashSize
            && ChangeFormat.HashOf(Hash, frame.Span[..size]) is var hash
            && hash == BinaryPrimitives.ReadUInt128LittleEndian(frame.Span[size..]))
        {
            (Hash, Verified) = (hash, stream.Position);
            return frame[..size];
        }

        return stream.Position < length ? throw Damaged(start) : null;
    }

    private bool HasFrameLeft()
    {
        while (ReadUpTo(ScanBytes).Span is { Length: >= ChangeFormat.FrameHeaderSize } block)
        {
            for (; block.Length >= ChangeFormat.FrameHeaderSize; block = block[1..])
            {
                if (ChangeFormat.LengthIn(block, chain) is not null)
                {
                    return true;
                }
            }

            stream.Position -= block.Length;
        }

        return false;
    }

    private bool HasOnlyZerosLeft()
    {
        var block = new byte[ScanBytes];
        for (int count; (count = stream.Read(block)) > 0;)
        {
            if (block.AsSpan(0, count).ContainsAnyExcept((byte)0))
            {
                return false;
            }
        }

        return true;
    }

    private ReadOnlyMemory<byte> ReadUpTo(int count)
    {
        count = (int)Math.Clamp(length - stream.Position, 0, count);
        buffer = buffer.Length >= count ? buffer : new byte[count + (count / 4)];
        return buffer.AsMemory(0, stream.ReadAtLeast(buffer.AsSpan(0, count), count, throwOnEndOfStream: false));
    }

    private BackupException Damaged(long at) => new($"{name} is damaged at byte {at}");
}
