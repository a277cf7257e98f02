using System.Net;
using System.Net.Sockets;

namespace Keva.Node.Transport.Tcp;

/// <summary>Sets options on the sockets between nodes, and names the other side in logs.</summary>
internal static class PeerSockets
{
    private const int LinuxTcpLevel = 6;
    private const int LinuxTcpUserTimeout = 18;
    private const int Probes = 3;

    /// <summary>
    /// Makes the socket send small messages without delay, and makes the operating system notice within
    /// <see cref="TransportSettings.DeadPeerTimeout"/> that a peer's machine is gone. If there is nothing to send, keep-alive probes detect
    /// the dead peer. If there is unacknowledged data, Linux needs a limit on how long that data may stay unacknowledged. Without this
    /// limit, Linux would keep retransmitting for a quarter of an hour.
    /// </summary>
    public static void Configure(Socket socket, PeerNetworkOptions options)
    {
        socket.NoDelay = true;
        var seconds = Math.Max(2, (int)options.Settings.DeadPeerTimeout.TotalSeconds);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
        TuneKeepAlive(socket, SocketOptionName.TcpKeepAliveTime, Math.Max(1, seconds / 2));
        TuneKeepAlive(socket, SocketOptionName.TcpKeepAliveInterval, Math.Max(1, seconds / 2 / Probes));
        TuneKeepAlive(socket, SocketOptionName.TcpKeepAliveRetryCount, Probes);
        if (OperatingSystem.IsLinux())
        {
            socket.SetRawSocketOption(LinuxTcpLevel, LinuxTcpUserTimeout, BitConverter.GetBytes(seconds * 1000));
        }
    }

    /// <summary>The remote address for logs. An IPv4 address is written as IPv4, even on an IPv6 socket.</summary>
    public static string RemoteName(Socket socket)
    {
        try
        {
            return socket.RemoteEndPoint switch
            {
                IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped => $"{mapped.Address.MapToIPv4()}:{mapped.Port}",
                { } other => other.ToString() ?? "?",
                null => "?",
            };
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            return "?";
        }
    }

    // Older versions of Windows and Wine lack these options, and each system limits their values. The connection works without them: the
    // system then only needs longer to notice a dead peer.
    private static void TuneKeepAlive(Socket socket, SocketOptionName option, int value)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, option, value);
        }
        catch (SocketException refusal) when (refusal.SocketErrorCode is SocketError.ProtocolOption or SocketError.InvalidArgument)
        {
            // The system's default applies.
        }
    }
}
