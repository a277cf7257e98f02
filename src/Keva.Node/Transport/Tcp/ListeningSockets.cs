using System.Net;
using System.Net.Sockets;
using Keva.Node.Base.Network;

namespace Keva.Node.Transport.Tcp;

/// <summary>Binds a host and a port from the settings.</summary>
internal static class ListeningSockets
{
    private const int Backlog = 128;

    /// <summary>
    /// Resolves the host, and returns a listening socket for each of the resulting addresses that belongs to this machine. All sockets use
    /// the same port. Port 0 stands for any port that is free on all of these addresses.
    /// </summary>
    /// <exception cref="IOException">This machine has no such address, or one of the addresses is in use.</exception>
    public static List<Socket> Bind(string host, int port)
    {
        var addresses = Resolve(host);
        for (var attempt = 1; ; attempt++)
        {
            var sockets = new List<Socket>();
            try
            {
                BindAll(port, addresses, sockets);
                return sockets;
            }
            catch (SocketException exception)
            {
                sockets.ForEach(static socket => socket.Dispose());

                // A port that is free on the first address may be in use on the second.
                if (port != 0 || exception.SocketErrorCode != SocketError.AddressAlreadyInUse || attempt == 10)
                {
                    throw new IOException(Explain(host, port, exception), exception);
                }
            }
        }
    }

    private static void BindAll(int port, IPAddress[] addresses, List<Socket> sockets)
    {
        foreach (var address in addresses)
        {
            var boundPort = sockets.Count > 0 ? ((IPEndPoint)sockets[0].LocalEndPoint!).Port : port;
            sockets.Add(Bind(new IPEndPoint(address, boundPort)));
        }
    }

    private static IPAddress[] Resolve(string host)
    {
        try
        {
            return ListeningAddresses.ForHost(host);
        }
        catch (SocketException exception)
        {
            throw new IOException($"cannot listen on '{host}': the name cannot be resolved: {exception.Message}", exception);
        }
    }

    private static Socket Bind(IPEndPoint endPoint)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (endPoint.Address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            socket.Bind(endPoint);
            socket.Listen(Backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static string Explain(string host, int port, SocketException exception) => exception.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse =>
            $"cannot listen on {host}:{port}: the port is in use, perhaps by another node; stop it, or choose another keva_port",
        SocketError.AddressNotAvailable =>
            $"cannot listen on {host}:{port}: this machine does not have that address",
        SocketError.AccessDenied =>
            $"cannot listen on {host}:{port}: not permitted; ports below 1024 are for the system",
        _ => $"cannot listen on {host}:{port}: {exception.Message}",
    };
}
