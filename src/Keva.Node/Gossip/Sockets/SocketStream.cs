using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Keva.Node.Base.Network;

namespace Keva.Node.Gossip.Sockets;

/// <summary>
/// A TCP connection that carries gossip, opened by either side. Both the number of bytes that it may receive and its lifetime are limited.
/// </summary>
internal sealed class SocketStream : IGossipStream, IDisposable
{
    private const int BufferBytes = 16 * 1024;

    private readonly Socket socket;
    private readonly GossipNetworkOptions options;
    private readonly CancellationTokenSource lifetime;

    // The channel needs no limit, because the protocol writes only one or two messages, and limits their size itself.
    private readonly Channel<ReadOnlyMemory<byte>> unsent = Channel.CreateUnbounded<ReadOnlyMemory<byte>>(new() { SingleReader = true });
    private volatile bool isConnected;
    private volatile bool isClosed;

    /// <param name="socket">The socket, which need not be connected yet. The stream owns it.</param>
    /// <param name="options">Limits and timeouts.</param>
    /// <param name="stopping">Cancelled when the network stops.</param>
    public SocketStream(Socket socket, GossipNetworkOptions options, CancellationToken stopping)
    {
        this.socket = socket;
        this.options = options;
        lifetime = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        lifetime.CancelAfter(options.StreamLifetime);
    }

    public void Write(ReadOnlyMemory<byte> bytes) => unsent.Writer.TryWrite(bytes);

    public void Close()
    {
        isClosed = true;
        unsent.Writer.TryComplete();
        if (!isConnected)
        {
            try
            {
                lifetime.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The stream has already ended.
            }
        }
    }

    /// <summary>Connects if necessary, and runs until both sides have finished. Never throws.</summary>
    /// <returns>Whether the stream ended in an orderly way.</returns>
    public async Task<bool> RunAsync(IPEndPoint? dial, ReadOnlyMemory<byte> first, IGossipStreamEvents events)
    {
        var isOrderly = false;
        var writing = Task.CompletedTask;
        try
        {
            if (dial is not null)
            {
                await socket.ConnectAsync(dial, lifetime.Token);
            }

            isConnected = true;
            socket.NoDelay = true;
            writing = WriteAllAsync();
            isOrderly = await ReadAllAsync(first, events);
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            // The peer may have crashed, left, or been too slow. Gossip tolerates a broken stream.
        }

        events.OnEnded();
        if (!isOrderly)
        {
            await lifetime.CancelAsync();
        }

        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return isOrderly || isClosed;
    }

    public void Dispose()
    {
        socket.Dispose();
        lifetime.Dispose();
    }

    private async Task WriteAllAsync()
    {
        await foreach (var bytes in unsent.Reader.ReadAllAsync(lifetime.Token))
        {
            for (var rest = bytes; !rest.IsEmpty;)
            {
                rest = rest[await socket.SendAsync(rest, lifetime.Token)..];
            }
        }

        // Shut down only the sending direction. Closing the socket while the other side is still sending would reset the connection, and
        // bytes already sent could get lost.
        socket.Shutdown(SocketShutdown.Send);
        lifetime.CancelAfter(options.LingerTime);
    }

    private async Task<bool> ReadAllAsync(ReadOnlyMemory<byte> first, IGossipStreamEvents events)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            var total = (long)first.Length;
            var isWanted = first.IsEmpty || events.OnBytes(first);
            while (isWanted && total <= options.MaxStreamBytes)
            {
                var length = await socket.ReceiveAsync(buffer.AsMemory(), lifetime.Token);
                if (length == 0)
                {
                    return true;
                }

                total += length;
                isWanted = isClosed || events.OnBytes(buffer.AsMemory(0, length).ToArray());
            }

            return false;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
