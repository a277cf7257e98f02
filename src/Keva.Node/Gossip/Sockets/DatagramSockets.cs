using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Keva.Node.Dispatch;

namespace Keva.Node.Gossip.Sockets;

/// <summary>The UDP sockets, one on each address on which the node listens for streams.</summary>
internal sealed class DatagramSockets : IAsyncDisposable
{
    private const int MaxDatagram = 65_536;
    private static readonly TimeSpan ErrorBackoff = TimeSpan.FromMilliseconds(100);

    private readonly List<Socket> sockets;
    private readonly CancellationTokenSource stopping = new();
    private readonly List<Task> receiving = [];

    private DatagramSockets(List<Socket> sockets) => this.sockets = sockets;

    /// <exception cref="IOException">An address cannot be bound. The message names the address and the reason.</exception>
    public static DatagramSockets Bind(IReadOnlyList<IPEndPoint> endPoints)
    {
        var bound = new List<Socket>();
        foreach (var endPoint in endPoints)
        {
            var socket = new Socket(endPoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            bound.Add(socket);
            try
            {
                if (endPoint.Address.Equals(IPAddress.IPv6Any))
                {
                    socket.DualMode = true;
                }

                // Sending must not wait. If the system has no buffer space for a datagram, the datagram is lost, as it might be in the
                // network.
                socket.Blocking = false;
                socket.Bind(endPoint);
            }
            catch (SocketException exception)
            {
                bound.ForEach(static socket => socket.Dispose());
                throw new IOException(
                    $"cannot gossip on {endPoint} over UDP: {exception.Message}; stop what uses the port, or choose another keva_port",
                    exception);
            }
        }

        return new DatagramSockets(bound);
    }

    public void Receive(Action<IPEndPoint, ReadOnlyMemory<byte>> onDatagram)
    {
        foreach (var socket in sockets)
        {
            receiving.Add(Task.Run(() => ReceiveAsync(socket, onDatagram)));
        }
    }

    /// <summary>Returns false if the datagram cannot be sent.</summary>
    public bool TrySend(IPEndPoint to, ReadOnlySpan<byte> datagram)
    {
        try
        {
            return SocketFor(to) is { } socket && socket.SendTo(datagram, SocketFlags.None, to) == datagram.Length;
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        sockets.ForEach(static socket => socket.Dispose());
        await Task.WhenAll(receiving);
        stopping.Dispose();
    }

    private Socket? SocketFor(IPEndPoint to) =>
        sockets.Find(socket => socket.AddressFamily == to.AddressFamily)
        ?? sockets.Find(static socket => socket is { AddressFamily: AddressFamily.InterNetworkV6, DualMode: true });

    private async Task ReceiveAsync(Socket socket, Action<IPEndPoint, ReadOnlyMemory<byte>> onDatagram)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(MaxDatagram);
        var anyone = new IPEndPoint(socket.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, 0);
        try
        {
            while (!stopping.IsCancellationRequested)
            {
                try
                {
                    var received = await socket.ReceiveFromAsync(
                        buffer.AsMemory(0, MaxDatagram), SocketFlags.None, anyone, stopping.Token);
                    using (Turns.BeginTurn())
                    {
                        onDatagram(Unmapped((IPEndPoint)received.RemoteEndPoint), buffer.AsMemory(0, received.ReceivedBytes).ToArray());
                    }
                }
                catch (SocketException error) when (error.SocketErrorCode is SocketError.ConnectionReset or SocketError.NetworkReset)
                {
                    // Windows fails one receive for each earlier datagram that was not delivered. Other datagrams are waiting.
                }
                catch (SocketException) when (!stopping.IsCancellationRequested)
                {
                    // If the error persists, the pause keeps this loop from spinning.
                    await Task.Delay(ErrorBackoff, stopping.Token);
                }
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException or SocketException)
        {
            // The node is stopping.
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static IPEndPoint Unmapped(IPEndPoint from) =>
        from.Address.IsIPv4MappedToIPv6 ? new IPEndPoint(from.Address.MapToIPv4(), from.Port) : from;
}
