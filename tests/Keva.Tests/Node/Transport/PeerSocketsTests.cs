using System.Net.Sockets;
using Keva.Node.Transport.Tcp;

namespace Keva.Tests.Node.Transport;

public sealed class PeerSocketsTests
{
    [Fact]
    public void TCP_keepalive_options_match_the_dead_peer_timeout()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

        PeerSockets.Configure(socket, TestNetwork.OptionsWith(settings => settings with { DeadPeerTimeout = TimeSpan.FromSeconds(12) }));

        var idle = Option(socket, SocketOptionName.TcpKeepAliveTime);
        var probes = Option(socket, SocketOptionName.TcpKeepAliveRetryCount) * Option(socket, SocketOptionName.TcpKeepAliveInterval);
        Assert.True(socket.NoDelay);
        Assert.NotEqual(0, (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive)!);
        Assert.Equal(12, idle + probes);
        if (OperatingSystem.IsLinux())
        {
            // TCP_USER_TIMEOUT, in milliseconds.
            var unacknowledged = new byte[sizeof(int)];
            socket.GetRawSocketOption(6, 18, unacknowledged);
            Assert.Equal(12_000, BitConverter.ToInt32(unacknowledged));
        }
    }

    [Fact]
    public void A_keepalive_option_that_the_system_refuses_does_not_prevent_the_other_options()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

        // Linux refuses an idle time of more than 32,767 s.
        PeerSockets.Configure(socket, TestNetwork.OptionsWith(settings => settings with { DeadPeerTimeout = TimeSpan.FromDays(1) }));

        Assert.Equal(14_400, Option(socket, SocketOptionName.TcpKeepAliveInterval));
        Assert.Equal(3, Option(socket, SocketOptionName.TcpKeepAliveRetryCount));
    }

    private static int Option(Socket socket, SocketOptionName name) => (int)socket.GetSocketOption(SocketOptionLevel.Tcp, name)!;
}
