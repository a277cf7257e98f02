using System.Buffers;
using System.Runtime.CompilerServices;
using Keva.Node.Base.Network;

namespace Keva.Node.Transport.Framing;

/// <summary>
/// The result of reading from a connection: a frame, the orderly end of the connection between two frames, or a problem.
/// </summary>
/// <param name="Body">Valid only until the next read, unless the frame is a payload or an attachment.</param>
/// <param name="Problem">If this is not null, the received bytes are not a frame, and nothing more can be read.</param>
internal readonly record struct FrameResult(FrameType Type, ReadOnlyMemory<byte> Body, bool IsEnd, string? Problem)
{
    public static readonly FrameResult End = new(default, default, IsEnd: true, Problem: null);

    public static FrameResult Malformed(string problem) => new(default, default, IsEnd: false, problem);
}

/// <summary>
/// Reads frames from a stream of untrusted bytes. The reader never allocates more than the frame size limit allows. For large frames, the
/// reader allocates memory only as the bytes arrive. Only one read may run at a time.
/// </summary>
internal sealed class FrameReader(Stream stream, int bufferBytes = FrameReader.DefaultBufferBytes) : IDisposable
{
    public const int DefaultBufferBytes = 64 * 1024;

    // A body up to this size is allocated in one step. This is more than the usual size of a batch of entries or of a snapshot's chunk.
    private const int MaxPreallocatedBytes = 2 * 1024 * 1024;
    private const string TruncatedFrame = "the connection ended inside a frame";

    private readonly byte[] headerBytes = new byte[FrameHeader.Size];
    private byte[] buffer = ArrayPool<byte>.Shared.Rent(Math.Max(bufferBytes, FrameHeader.Size));
    private int start;
    private int end;
    private long payloadBytes;

    private int Buffered => end - start;

    /// <summary>Whether bytes have arrived that were not read yet.</summary>
    public bool HasMore => Buffered > 0;

    /// <summary>The bytes of payloads that were read so far, including those of an incomplete one. Any thread may read this.</summary>
    public long PayloadBytes => Volatile.Read(ref payloadBytes);

    /// <summary>
    /// Reads the peer's preface. If the connection ended before the first byte, both the preface and the problem are null.
    /// </summary>
    public async ValueTask<(Preface? Preface, string? Problem)> ReadPrefaceAsync(CancellationToken cancellation)
    {
        if (!await FillAsync(1, cancellation))
        {
            return (null, null);
        }

        // A client that is not a node may send fewer bytes than a preface has, and then wait. So check the first byte before waiting for
        // the rest.
        if (FirstByte.WhyRefused(buffer[start]) is { } refusal)
        {
            return (null, refusal);
        }

        if (!await FillAsync(Preface.Size, cancellation))
        {
            return (null, "the connection ended inside the preface");
        }

        var isPreface = Preface.TryRead(buffer.AsSpan(start, Preface.Size), out var preface, out var problem);
        start += Preface.Size;
        return isPreface ? (preface, null) : (null, problem);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<FrameResult> ReadAsync(byte version, int maxBodyBytes, CancellationToken cancellation)
    {
        if (!await FillAsync(FrameHeader.Size, cancellation))
        {
            return Buffered == 0 ? FrameResult.End : FrameResult.Malformed(TruncatedFrame);
        }

        buffer.AsSpan(start, FrameHeader.Size).CopyTo(headerBytes);
        if (!FrameHeader.TryRead(headerBytes, version, maxBodyBytes, out var header, out var problem))
        {
            return FrameResult.Malformed(problem);
        }

        start += FrameHeader.Size;
        ReadOnlyMemory<byte> body;
        if (header.BodyLength > buffer.Length || header.Type is FrameType.Payload or FrameType.Attachment)
        {
            var own = await ReadOwnAsync(header.BodyLength, cancellation);
            if (own is null)
            {
                return FrameResult.Malformed(TruncatedFrame);
            }

            body = own;
        }
        else
        {
            if (!await FillAsync(header.BodyLength, cancellation))
            {
                return FrameResult.Malformed(TruncatedFrame);
            }

            body = buffer.AsMemory(start, header.BodyLength);
            start += header.BodyLength;
        }

        return FrameHeader.IsIntact(headerBytes, body.Span)
            ? new FrameResult(header.Type, body, IsEnd: false, Problem: null)
            : FrameResult.Malformed("a frame has a wrong checksum");
    }

    /// <summary>Returns the first byte without removing it from the input; null if the connection ended before it.</summary>
    public async ValueTask<byte?> PeekAsync(CancellationToken cancellation) => await FillAsync(1, cancellation) ? buffer[start] : null;

    /// <summary>Returns the bytes that have arrived and were not read, so that another reader can continue.</summary>
    public byte[] TakeBuffered()
    {
        var taken = buffer.AsSpan(start, Buffered).ToArray();
        start = end;
        return taken;
    }

    /// <summary>Reads and drops all bytes until the connection ends.</summary>
    public async ValueTask DiscardAsync(CancellationToken cancellation)
    {
        do
        {
            start = end;
        }
        while (await FillAsync(1, cancellation));
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(buffer);
        buffer = [];
    }

    /// <summary>
    /// Waits until the buffer contains the given number of contiguous bytes. That number must not exceed the buffer's size. Returns false
    /// if the stream ends first.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> FillAsync(int count, CancellationToken cancellation)
    {
        if (start == end)
        {
            start = end = 0;
        }

        if (buffer.Length - start < count)
        {
            buffer.AsSpan(start, Buffered).CopyTo(buffer);
            end -= start;
            start = 0;
        }

        while (Buffered < count)
        {
            var read = await stream.ReadAsync(buffer.AsMemory(end), cancellation);
            if (read == 0)
            {
                return false;
            }

            end += read;
        }

        return true;
    }

    /// <summary>
    /// Reads bytes into an array of their own. Returns null if the stream ends first. A large array grows only as it fills, so a peer must
    /// really send the bytes before this node allocates memory for them.
    /// </summary>
    private async ValueTask<byte[]?> ReadOwnAsync(int length, CancellationToken cancellation)
    {
        var own = GC.AllocateUninitializedArray<byte>(Math.Min(length, MaxPreallocatedBytes));
        var filled = Math.Min(Buffered, own.Length);
        buffer.AsSpan(start, filled).CopyTo(own);
        start += filled;
        Volatile.Write(ref payloadBytes, payloadBytes + filled);
        while (filled < length)
        {
            if (filled == own.Length)
            {
                var larger = GC.AllocateUninitializedArray<byte>((int)Math.Min(length, own.Length * 2L));
                own.CopyTo(larger, 0);
                own = larger;
            }

            var read = await stream.ReadAsync(own.AsMemory(filled), cancellation);
            if (read == 0)
            {
                return null;
            }

            filled += read;
            Volatile.Write(ref payloadBytes, payloadBytes + read);
        }

        return own;
    }
}
