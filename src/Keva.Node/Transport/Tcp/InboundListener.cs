using System.Net;
using System.Net.Sockets;
using Keva.Node.Base.Network;
using Keva.Node.Transport.Links;

namespace Keva.Node.Transport.Tcp;

/// <summary>
/// Accepts connections and limits their number. One lock protects the lists of connections. It is held only for a few instructions.
/// </summary>
internal sealed class InboundListener
{
    // If the process has no free file descriptors, retrying at once would only waste processor time.
    private static readonly TimeSpan ErrorBackoff = TimeSpan.FromMilliseconds(100);

    private readonly PeerNetworkOptions options;
    private readonly IInboundPeers inbound;
    private readonly InboundLinks links;
    private readonly Func<Socket, ReadOnlyMemory<byte>, bool>? adoptGossip;
    private readonly PeerTls? tls;
    private readonly List<Socket> sockets;
    private readonly List<Task> accepting = [];
    private readonly CancellationTokenSource stopping = new();
    private readonly Lock gate = new();
    private readonly Dictionary<InboundConnection, Task> open = [];
    private readonly LinkedList<InboundConnection> pending = new();
    private readonly HashSet<InboundConnection> peers = [];

    private InboundListener(
        List<Socket> sockets,
        PeerNetworkOptions options,
        IInboundPeers inbound,
        InboundLinks links,
        Func<Socket, ReadOnlyMemory<byte>, bool>? adoptGossip,
        PeerTls? tls)
    {
        this.links = links;
        this.tls = tls;
        this.adoptGossip = adoptGossip;
        this.sockets = sockets;
        this.options = options;
        this.inbound = inbound;
        LocalEndPoints = sockets.ConvertAll(static socket => (IPEndPoint)socket.LocalEndPoint!);
    }

    public IReadOnlyList<IPEndPoint> LocalEndPoints { get; }

    public int HeldConnections
    {
        get
        {
            lock (gate)
            {
                return open.Count;
            }
        }
    }

    /// <exception cref="IOException">The address cannot be bound.</exception>
    public static InboundListener Start(
        string host,
        int port,
        PeerNetworkOptions options,
        IInboundPeers inbound,
        InboundLinks links,
        Func<Socket, ReadOnlyMemory<byte>, bool>? adoptGossip,
        PeerTls? tls)
    {
        var listener = new InboundListener(ListeningSockets.Bind(host, port), options, inbound, links, adoptGossip, tls);
        foreach (var socket in listener.sockets)
        {
            listener.accepting.Add(Task.Run(() => listener.AcceptAsync(socket)));
        }

        return listener;
    }

    /// <summary>Completes when the port is free and the last connection has ended.</summary>
    public async Task StopAsync()
    {
        await stopping.CancelAsync();
        sockets.ForEach(static socket => socket.Dispose());
        await Task.WhenAll(accepting);
        List<KeyValuePair<InboundConnection, Task>> last;
        lock (gate)
        {
            last = [.. open];
        }

        foreach (var (connection, _) in last)
        {
            connection.Close("");
        }

        await Task.WhenAll(last.Select(static entry => entry.Value));
    }

    private async Task AcceptAsync(Socket listening)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                Admit(await listening.AcceptAsync(stopping.Token));
            }
            catch (SocketException exception) when (!stopping.IsCancellationRequested)
            {
                var local = LocalEndPoints[sockets.IndexOf(listening)].ToString();
                inbound.OnRejected(local, $"cannot accept a connection: {exception.Message}");
                await Task.Delay(ErrorBackoff, stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
            {
                return;
            }
        }
    }

    private void Admit(Socket socket)
    {
        if (FileDescriptors.IsReserved(socket))
        {
            // The other side will retry.
            socket.Dispose();
            return;
        }

        var connection = new InboundConnection(socket, options, inbound, links, TryAdmitPeer, adoptGossip, tls);
        InboundConnection? displaced = null;
        lock (gate)
        {
            if (pending.Count >= options.MaxPendingConnections && pending.First is { } oldest)
            {
                displaced = oldest.Value;
                pending.RemoveFirst();
            }

            pending.AddLast(connection);
            open.Add(connection, Task.Run(() => ServeAsync(connection)));
        }

        displaced?.Close("it did not introduce itself, and gave way to newer connections");
    }

    private async Task ServeAsync(InboundConnection connection)
    {
        await connection.RunAsync();
        lock (gate)
        {
            pending.Remove(connection);
            peers.Remove(connection);
            open.Remove(connection);
        }
    }

    private bool TryAdmitPeer(InboundConnection connection)
    {
        lock (gate)
        {
            if (peers.Count >= options.MaxConnections)
            {
                return false;
            }

            pending.Remove(connection);
            peers.Add(connection);
            return true;
        }
    }
}
