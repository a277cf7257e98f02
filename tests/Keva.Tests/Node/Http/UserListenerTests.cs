using System.Net;
using System.Net.Sockets;
using Keva.Node.Http.Connections;
using Keva.Node.Memory.Usage;
using Keva.Tests.LoadGenerator;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Http;

public sealed class UserListenerTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [FactOnLinux]
    public async Task Connections_that_their_clients_have_closed_or_reset_while_they_waited_are_not_served()
    {
        using var connections = new UserConnections(maxConnections: 100, fileLimit: null, new Callers(), NullLoggerFactory.Instance);
        await using var listener = await connections.BindAsync(new IPEndPoint(IPAddress.Loopback, 0));
        foreach (var resets in new[] { false, true })
        {
            using var abandoned = await SendRequestAsync(listener.EndPoint);
            abandoned.LingerState = new LingerOption(resets, seconds: 0);
        }

        using var waiting = await SendRequestAsync(listener.EndPoint);

        await using var accepted = await listener.AcceptAsync().AsTask().WaitAsync(Deadline);
        Assert.Equal(waiting.LocalEndPoint, accepted!.RemoteEndPoint);
    }

    private static async Task<Socket> SendRequestAsync(EndPoint node)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(node);
        await socket.SendAsync("GET /health/ready HTTP/1.0\r\n\r\n"u8.ToArray());
        return socket;
    }
}
