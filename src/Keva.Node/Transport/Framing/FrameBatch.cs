using System.Buffers;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Keva.Node.Transport.Framing;

/// <summary>
/// A batch of frames that go to the socket in one call. Small frames are copied into one pooled buffer. Large bodies are not copied: the
/// batch only refers to them. A batch has one owner at a time, who can use it again after <see cref="Clear"/>.
/// </summary>
internal sealed class FrameBatch : IDisposable
{
    private const int InitialBufferBytes = 16 * 1024;
    private const int MaxRetainedBytes = 256 * 1024;
    private const int FullAtBufferBytes = 64 * 1024;
    private const int FullAtBytes = 1024 * 1024;
    private const int FullAtBodies = 32;

    // For bodies up to this size, copying is cheaper than passing one more buffer segment to the kernel.
    private const int MaxCopiedBodyBytes = 8 * 1024;

    private readonly List<ExternalBody> externalBodies = [];
    private readonly List<ArraySegment<byte>> segments = [];
    private byte[] buffer = ArrayPool<byte>.Shared.Rent(InitialBufferBytes);
    private int buffered;

    /// <summary>The size of all frames in bytes.</summary>
    public long ByteCount { get; private set; }

    /// <summary>
    /// Whether the batch should be sent before more frames are appended. Sending a full batch limits latency and memory use. <c>Append</c>
    /// still accepts frames when the batch is full.
    /// </summary>
    public bool IsFull => buffered >= FullAtBufferBytes || ByteCount >= FullAtBytes || externalBodies.Count >= FullAtBodies;

    /// <summary>Appends the bytes of a preface.</summary>
    public void Append(Preface preface)
    {
        preface.Write(Reserve(Preface.Size));
        buffered += Preface.Size;
        ByteCount += Preface.Size;
    }

    /// <summary>Appends a frame. Its body must not change until the batch is cleared.</summary>
    public void Append(byte version, FrameType type, ReadOnlyMemory<byte> body)
    {
        var isCopied = body.Length <= MaxCopiedBodyBytes || !MemoryMarshal.TryGetArray(body, out _);
        var near = isCopied ? body.Length : 0;
        var bytes = Reserve(FrameHeader.Size + near);
        new FrameHeader(version, type, body.Length).Write(bytes, body.Span);
        buffered += FrameHeader.Size + near;
        ByteCount += FrameHeader.Size + body.Length;
        if (isCopied)
        {
            body.Span.CopyTo(bytes[FrameHeader.Size..]);
        }
        else
        {
            externalBodies.Add(new ExternalBody(buffered, body));
        }
    }

    /// <summary>All bytes in order. Valid until the batch changes.</summary>
    public IList<ArraySegment<byte>> Segments()
    {
        segments.Clear();
        var start = 0;
        foreach (var body in externalBodies)
        {
            segments.Add(new ArraySegment<byte>(buffer, start, body.Position - start));
            MemoryMarshal.TryGetArray(body.Bytes, out var bytes);
            segments.Add(bytes);
            start = body.Position;
        }

        if (buffered > start)
        {
            segments.Add(new ArraySegment<byte>(buffer, start, buffered - start));
        }

        return segments;
    }

    /// <summary>Sends the whole batch. The batch must not change until this has finished.</summary>
    public async ValueTask SendAsync(Socket socket, CancellationToken cancellation = default)
    {
        var all = Segments();
        if (all.Count > 1)
        {
            // A stream socket sends everything or fails. If it ever sent only a part, the receiver could not read the frames that follow.
            var sent = await socket.SendAsync(all, SocketFlags.None);
            if (sent != ByteCount)
            {
                throw new IOException($"only {sent} of {ByteCount} bytes were sent");
            }

            return;
        }

        ReadOnlyMemory<byte> rest = all[0];
        while (!rest.IsEmpty)
        {
            rest = rest[await socket.SendAsync(rest, SocketFlags.None, cancellation)..];
        }
    }

    public void Clear()
    {
        externalBodies.Clear();
        segments.Clear();
        buffered = 0;
        ByteCount = 0;
        if (buffer.Length > MaxRetainedBytes)
        {
            ArrayPool<byte>.Shared.Return(buffer);
            buffer = ArrayPool<byte>.Shared.Rent(InitialBufferBytes);
        }
    }

    /// <summary>Returns the buffer to the pool. Call this only when no send from the buffer is in progress.</summary>
    public void Dispose()
    {
        externalBodies.Clear();
        segments.Clear();
        ArrayPool<byte>.Shared.Return(buffer);
        buffer = [];
    }

    private Span<byte> Reserve(int length)
    {
        if (buffer.Length - buffered < length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(checked(buffered + length), buffer.Length * 2));
            buffer.AsSpan(0, buffered).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(buffer);
            buffer = larger;
        }

        return buffer.AsSpan(buffered);
    }

    /// <summary>A body that comes after the first <paramref name="Position"/> bytes of the buffer.</summary>
    private readonly record struct ExternalBody(int Position, ReadOnlyMemory<byte> Bytes);
}
