using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Keva.Node.Base;
using Keva.Node.Base.Network;

namespace Keva.Node.Http.Connections;

/// <summary>
/// Wraps a user's connection in a stream for TLS to run on. Incoming data comes from Kestrel's socket transport, which reads ahead and so
/// notices at once when the client disconnects. Outgoing data goes directly to the socket. Only the methods that TLS uses are supported.
/// </summary>
internal sealed class UserSocketStream(PipeReader input, Socket socket) : UnseekableStream
{
    public override bool CanRead => true;

    public override bool CanWrite => true;

    /// <summary>If the caller's buffer has length zero, this method only waits until there is data.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        input.TryRead(out var read) ? new ValueTask<int>(Take(read, buffer)) : WaitAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            var sending = socket.SendAsync(buffer, SocketFlags.None, cancellationToken);
            if (!sending.IsCompletedSuccessfully)
            {
                return FinishAsync(sending, buffer, cancellationToken);
            }

            // The socket's send buffer usually has room for all bytes.
            var sent = sending.Result;
            return sent == buffer.Length ? ValueTask.CompletedTask : FinishAsync(new ValueTask<int>(sent), buffer, cancellationToken);
        }
        catch (ObjectDisposedException)
        {
            // The client has disconnected. See FinishAsync.
            return ValueTask.CompletedTask;
        }
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
        // Nothing to do: each write goes to the socket at once.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private int Take(ReadResult read, Memory<byte> buffer)
    {
        // AdvanceTo recycles the pipe's segments, and the length of a slice is wrong from then on.
        var length = (int)Math.Min(read.Buffer.Length, buffer.Length);
        var taken = read.Buffer.Slice(0, length);
        taken.CopyTo(buffer.Span);
        input.AdvanceTo(taken.End);
        return length;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> WaitAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        Take(await input.ReadAsync(cancellation), buffer);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask FinishAsync(ValueTask<int> sending, ReadOnlyMemory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            for (buffer = buffer[await sending..]; !buffer.IsEmpty;)
            {
                buffer = buffer[await socket.SendAsync(buffer, SocketFlags.None, cancellation)..];
            }
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            // The client has disconnected, and the reader of this stream notices the disconnect anyway. If this write threw an exception,
            // the server would log that exception as a bug.
        }
    }
}
