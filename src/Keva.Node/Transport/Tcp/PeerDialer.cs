using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Keva.Node.Base.Network;

namespace Keva.Node.Transport.Tcp;

/// <summary>Opens a TCP connection to an address from the settings, or from another node.</summary>
internal static class PeerDialer
{
    /// <summary>Tries the addresses of the host until one answers.</summary>
    /// <exception cref="IOException">No address answered in time. The message gives the error of each address.</exception>
    public static async Task<Socket> ConnectAsync(string host, int port, PeerNetworkOptions options, CancellationToken closing)
    {
        var begun = Stopwatch.GetTimestamp();
        var addresses = await options.Resolver.ResolveAsync(host, port, options.Settings.ConnectTimeout, closing);
        var left = options.Settings.ConnectTimeout - Stopwatch.GetElapsedTime(begun);
        using var attempts = new AddressAttempts(
            left > TimeSpan.Zero ? left : TimeSpan.Zero,
            (address, cancellation) => ConnectAsync(new IPEndPoint(address, port), options, cancellation),
            closing)
        {
            FindNewAddress = () => IPAddress.TryParse(host, out _) ? null : options.Resolver.FindByGossip(host, port),
        };
        return await attempts.ConnectAsync(addresses);
    }

    private static async Task<Socket> ConnectAsync(IPEndPoint endPoint, PeerNetworkOptions options, CancellationToken cancellation)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (FileDescriptors.IsReserved(socket))
            {
                throw new SocketException((int)SocketError.TooManyOpenSockets);
            }

            PeerSockets.Configure(socket, options);
            SourceAddress.Bind(socket, endPoint, options.Listening);
            await socket.ConnectAsync(endPoint, cancellation);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
