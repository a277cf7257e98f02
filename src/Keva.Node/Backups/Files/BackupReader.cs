using System.Buffers.Binary;
using System.Security.Cryptography;
using Keva.Node.Base.Text;
using Keva.Store.Backups;

namespace Keva.Node.Backups.Files;

/// <summary>
/// Reads a backup from a stream and verifies it. <see cref="ReadAsync"/> reports the end of the backup only after it has verified that no
/// byte has changed since the backup was written. Until then, the records read so far may be damaged. The reader's memory use does not grow
/// with the size of the backup.
/// </summary>
/// <param name="stream">The backup. Stays open.</param>
/// <param name="name">The name of the backup in error messages.</param>
internal sealed class BackupReader(Stream stream, string name) : IDisposable
{
    // The initial size of the buffer. The buffer grows only as bytes arrive. It is not sized from the length in a frame's header, because a
    // damaged length could be huge.
    private const int InitialBufferBytes = 1 << 20;

    private readonly IncrementalHash hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private BackupDescription? description;
    private byte[] buffer = new byte[InitialBufferBytes];
    private byte[] lastKey = [];

    /// <summary>The number of records read so far.</summary>
    public long Count { get; private set; }

    /// <summary>The number of keys read so far, not counting Keva's internal records.</summary>
    public long Keys { get; private set; }

    /// <summary>The number of bytes read so far.</summary>
    public long Length { get; private set; }

    /// <summary>Reads the description. Call this first, and only once.</summary>
    /// <exception cref="BackupException">This is not a backup, or it has a format that this program cannot read.</exception>
    public async Task<BackupDescription> BeginAsync(CancellationToken cancellation)
    {
        var begin = await ReadUpToAsync(BackupFormat.PreambleSize, cancellation);
        if (!begin.Span.StartsWith(BackupFormat.Magic))
        {
            throw new BackupException(ForeignFile.Describe(name, begin.Span));
        }

        if (begin.Length < BackupFormat.PreambleSize)
        {
            throw Truncated();
        }

        var format = BinaryPrimitives.ReadUInt32LittleEndian(begin.Span[BackupFormat.Magic.Length..]);
        if (format > BackupFormat.Latest)
        {
            throw new BackupException(
                $"{name} has backup format {format}, and this program knows formats up to {BackupFormat.Latest}. "
                + "Use the version of Keva that wrote it, or a newer one");
        }

        hash.AppendData(begin.Span);
        var (kind, content) = await ReadFrameAsync(cancellation);
        description = format > 0 && kind == BackupFormat.Description ? BackupDescription.Decode(content.Span) : null;
        return description ?? throw Damaged("its description cannot be read");
    }

    /// <summary>Returns the next records. Returns null once the whole backup has been read and verified.</summary>
    /// <exception cref="BackupException">The backup is incomplete or damaged.</exception>
    public async Task<BackupRecords?> ReadAsync(CancellationToken cancellation)
    {
        var (kind, content) = await ReadFrameAsync(cancellation);
        if (kind == BackupFormat.End)
        {
            await CheckNothingFollowsAsync(cancellation);
            return null;
        }

        Check(content.Span);
        return new BackupRecords(content);
    }

    public void Dispose() => hash.Dispose();

    private void Check(ReadOnlySpan<byte> records)
    {
        ReadOnlySpan<byte> previous = lastKey;
        while (!records.IsEmpty)
        {
            if (!BackupRecord.TryRead(ref records, out var record)
                || record.ModRevision > description!.Revision
                || previous.SequenceCompareTo(record.Key) >= 0)
            {
                throw Damaged($"record {Count + 1} is malformed, or not in its place");
            }

            previous = record.Key;
            Count++;
            Keys += record.IsOfUser ? 1 : 0;
        }

        lastKey = previous.ToArray();
    }

    private async Task<(byte Kind, ReadOnlyMemory<byte> Content)> ReadFrameAsync(CancellationToken cancellation)
    {
        var header = await ReadExactlyAsync(BackupFormat.FrameHeaderSize, cancellation);
        hash.AppendData(header.Span);
        var kind = header.Span[0];
        var length = BinaryPrimitives.ReadUInt32LittleEndian(header.Span[1..]);
        if (kind == BackupFormat.End && length == BackupFormat.EndSize)
        {
            var end = await ReadExactlyAsync(BackupFormat.EndSize, cancellation);
            CheckEnd(end.Span);
            return (kind, end);
        }

        var isExpected = kind == (description is null ? BackupFormat.Description : BackupFormat.Records);
        if (!isExpected || length is 0 or > BackupFormat.MaxFrame)
        {
            throw Damaged("one of its frames is malformed");
        }

        var content = await ReadExactlyAsync((int)length, cancellation);
        hash.AppendData(content.Span);
        return (kind, content);
    }

    private void CheckEnd(ReadOnlySpan<byte> end)
    {
        hash.AppendData(end[..sizeof(long)]);
        if (!hash.GetHashAndReset().AsSpan().SequenceEqual(end[sizeof(long)..]))
        {
            throw Damaged("its bytes do not match the checksum at its end");
        }

        if (BinaryPrimitives.ReadInt64LittleEndian(end) != Count)
        {
            throw Damaged("the number of its records differs from the number at its end");
        }
    }

    private async Task CheckNothingFollowsAsync(CancellationToken cancellation)
    {
        var length = Length;
        if ((await ReadUpToAsync(1, cancellation)).Length > 0)
        {
            throw new BackupException(
                $"{name} is a backup of {length} bytes, but the file continues after it. "
                + "Remove the rest, or copy the file again from the original");
        }
    }

    private async Task<ReadOnlyMemory<byte>> ReadExactlyAsync(int length, CancellationToken cancellation)
    {
        var bytes = await ReadUpToAsync(length, cancellation);
        return bytes.Length == length ? bytes : throw Truncated();
    }

    /// <summary>Reads this many bytes, or fewer if the stream ends.</summary>
    private async Task<ReadOnlyMemory<byte>> ReadUpToAsync(int length, CancellationToken cancellation)
    {
        var filled = 0;
        while (filled < length)
        {
            if (filled == buffer.Length)
            {
                Array.Resize(ref buffer, (int)Math.Min(2L * buffer.Length, length));
            }

            var count = await stream.ReadAsync(buffer.AsMemory(filled, Math.Min(buffer.Length, length) - filled), cancellation);
            if (count == 0)
            {
                break;
            }

            filled += count;
        }

        Length += filled;
        return buffer.AsMemory(0, filled);
    }

    private BackupException Truncated() =>
        new(
            $"{name} is not whole: it ends after {CountText.Of(Length, "byte")}, in the middle of a backup. "
            + "Copy it again from the original, or use another backup");

    private BackupException Damaged(string damage) =>
        new($"{name} is damaged: {damage} (at byte {Length}). Copy it again from the original, or use another backup");
}
