using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Keva.Node.Http.Connections;

/// <summary>Listens for users on one address.</summary>
/// <param name="socket">The listening socket.</param>
/// <param name="connections">Decides which connections are accepted.</param>
internal sealed class UserListener(Socket socket, UserConnections connections, SocketConnectionContextFactory contexts)
    : IConnectionListener
{
    private const int LinuxTcpLevel = 6;
    private const int LinuxTcpInfo = 11;
    private const byte LinuxTcpClosed = 7;
    private const byte LinuxTcpCloseWait = 8;

    // If the process has no free file descriptors, retrying at once would only waste processor time.
    private static readonly TimeSpan ErrorBackoff = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource unbound = new();

    public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

    /// <summary>Returns the next connection; null if there will be no more.</summary>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (!unbound.IsCancellationRequested)
        {
            try
            {
                // The node's waiting work comes first. Otherwise, a node that lacks processor time would take on more and more
                // connections, and answer each of them too late.
                await Task.Yield();
                var accepted = await socket.AcceptAsync(cancellationToken);
                if (IsAbandoned(accepted))
                {
                    accepted.Dispose();
                }
                else if (connections.Admit(accepted, contexts) is { } connection)
                {
                    return connection;
                }
            }
            catch (Exception exception)
                when (exception is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                return null;
            }
            catch (SocketException exception)
                when (exception.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionAborted or SocketError.NotConnected)
            {
                // The client disconnected before this node accepted the connection.
            }
            catch (SocketException exception)
            {
                connections.Refuse(EndPoint, $"cannot accept a connection: {exception.Message}");
                await Task.Delay(ErrorBackoff, unbound.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        return null;
    }

    /// <summary>Stops accepting connections. When this returns, the server closes all connections that are idle.</summary>
    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        await DisposeAsync();
        await connections.DrainAsync(cancellationToken);
    }

    public ValueTask DisposeAsync()
    {
        unbound.Cancel();
        socket.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Whether the client has given up while its connection waited. In an overload, most have. Their requests come before the end of the
    /// stream, so the node would otherwise do all the work for nobody.
    /// </summary>
    private static bool IsAbandoned(Socket accepted)
    {
        if (!OperatingSystem.IsLinux())
        {
            return false;
        }

        try
        {
            // The information begins with the connection's state.
            Span<byte> state = stackalloc byte[1];
            accepted.GetRawSocketOption(LinuxTcpLevel, LinuxTcpInfo, state);
            return state[0] is LinuxTcpClosed or LinuxTcpCloseWait;
        }
        catch (SocketException)
        {
            // Some sandboxes lack this option.
            return false;
        }
    }
}
