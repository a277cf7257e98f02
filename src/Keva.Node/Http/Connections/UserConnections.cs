using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Keva.Node.Base.Network;
using Keva.Node.Http.Answers;
using Keva.Node.Memory.Usage;
using Keva.Node.Telemetry.Measuring;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Http.Connections;

/// <summary>
/// Accepts connections from users up to a limit and a reserve (see <see cref="UserConnection"/>), and closes all further connections at
/// once. The process has a limited number of file descriptors, and some of them are kept for the node itself. Otherwise users could take
/// all descriptors, and the node could not connect to other nodes. It would also keep trying, and failing, to accept the next connection.
/// </summary>
internal sealed class UserConnections : IConnectionListenerFactory, IDisposable
{
    /// <summary>
    /// The maximum number of file descriptors that are reserved for connections to other nodes, for snapshots, and for other files that the
    /// node opens later.
    /// </summary>
    private const int MaxReservedFiles = 192;

    /// <summary>
    /// This many users may connect even if their connections use file descriptors that are reserved for the node. If the process has very
    /// few descriptors, the node itself may use up all unreserved ones. Without this exception, no user could then reach the node.
    /// </summary>
    private const int MinConnections = 3;

    private const int MinReserve = 4;
    private const int MaxReserve = 256;

    // Each connection needs memory, so a small node has a small reserve.
    private const int ConnectionsPerReserved = 16;
    private const int ReservedPerOperator = 8;

    private const int MaxUnexaminedBytes = 16 * 1024;

    /// <summary>
    /// If the server closes a connection while the client sends a request, the client cannot know what became of the request. So when the
    /// server shuts down, it closes each connection only after an answer, or after the client has sent no request for this long.
    /// </summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromMilliseconds(200);

    private readonly SocketConnectionContextFactory factory;
    private readonly RejectionLog rejections;
    private readonly RequestMetrics? metrics;
    private readonly int maxConnections;
    private readonly int? fileLimit;
    private readonly string limitReason;
    private readonly Callers callers;
    private int reserve;
    private int firstReservedFile = int.MaxValue;
    private readonly TaskCompletionSource drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool areClosing;
    private int open;

    /// <param name="maxConnections">The maximum number of connections.</param>
    /// <param name="fileLimit">The maximum number of files that the process may have open; null if there is no limit.</param>
    /// <param name="loggers">Creates the logger that periodically reports refused connections.</param>
    /// <param name="metrics">Counts refused connections; null for no metrics.</param>
    public UserConnections(int maxConnections, int? fileLimit, Callers callers, ILoggerFactory loggers, RequestMetrics? metrics = null)
    {
        reserve = ReserveFor(maxConnections);
        Limit = callers.Share(Resource.Connections, maxConnections, reserve);
        this.callers = callers;
        this.maxConnections = maxConnections;
        this.fileLimit = fileLimit;
        this.metrics = metrics;
        rejections = new RejectionLog(loggers.CreateLogger("Keva.Http"), TimeProvider.System);
        limitReason = string.Create(
            CultureInfo.InvariantCulture, $"there are too many connections of users (http.max-connections is {maxConnections}");
        limitReason += fileLimit is { } files
            ? string.Create(CultureInfo.InvariantCulture, $", and the process may open {files} files)")
            : ")";

        // The thread that reads a request also begins to serve it, and the thread that has the answer also sends it. Handlers must
        // therefore never block. By default, each connection may buffer a megabyte that the node has not examined, and 64 KiB that the
        // client has not read. Thousands of connections would exceed the node's memory.
        var options = new SocketConnectionFactoryOptions
        {
            UnsafePreferInlineScheduling = true,
            MaxReadBufferSize = MaxUnexaminedBytes,
            MaxWriteBufferSize = BodySender.SmallSliceBytes,
        };
        factory = new SocketConnectionContextFactory(
            options, loggers.CreateLogger("Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets"));
    }

    /// <summary>Counts who holds the connections.</summary>
    public SharedLimit Limit { get; }

    /// <summary>Whether the server has stopped accepting connections and is closing the open ones.</summary>
    public bool AreClosing => areClosing;

    /// <summary>
    /// Reserves file descriptors for the node. Call this once the node has opened everything that it needs at the start. If the remaining
    /// descriptors allow fewer connections than the settings do, returns the number of connections that they allow; otherwise null.
    /// </summary>
    public int? ReserveFiles(int nextFile)
    {
        if (fileLimit is not { } limit)
        {
            return null;
        }

        var left = Math.Max(limit - nextFile, 0);
        var reserved = Math.Min(MaxReservedFiles, (left + 1) / 2);
        firstReservedFile = limit - reserved;
        reserve = ReserveFor(Math.Min(maxConnections, left - reserved));
        Limit.Limit = Math.Clamp(left - reserved - reserve, 1, maxConnections);
        return Limit.Limit < maxConnections ? (int)Limit.Limit : null;
    }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        BindAsync(endpoint, factory);

    /// <param name="contexts">Decides how the connections of this port buffer and schedule their work.</param>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, SocketConnectionContextFactory contexts)
    {
        var options = new SocketTransportOptions();
        Socket? socket = null;
        try
        {
            socket = options.CreateBoundListenSocket(endpoint);
            socket.Listen(options.Backlog);
            return ValueTask.FromResult<IConnectionListener>(new UserListener(socket, this, contexts));
        }
        catch (SocketException) when (endpoint is OptionalEndPoint optional)
        {
            socket?.Dispose();
            return ValueTask.FromResult(optional.GiveUp());
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            socket?.Dispose();
            throw new AddressInUseException(exception.Message, exception);
        }
        catch
        {
            socket?.Dispose();
            throw;
        }
    }

    public void Dispose() => factory.Dispose();

    /// <summary>Accepts a connection. If there are too many, closes it and returns null.</summary>
    internal ConnectionContext? Admit(Socket socket, SocketConnectionContextFactory contexts)
    {
        // The operating system gives each new socket the lowest free file descriptor. So a high descriptor number means that few
        // descriptors are left.
        var file = fileLimit is null ? 0 : (int)socket.Handle;
        var users = Interlocked.Increment(ref open);
        var left = Math.Min(maxConnections + reserve - users, users <= MinConnections ? int.MaxValue : firstReservedFile - 1 - file);
        if (left >= 0)
        {
            socket.NoDelay = true;
            var place = left switch
            {
                _ when left >= reserve => ConnectionPlace.BelowLimit,
                _ when left * ReservedPerOperator >= reserve => ConnectionPlace.Reserve,
                _ => ConnectionPlace.LastOfReserve,
            };
            var address = callers.ForAddress((socket.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None);
            return new UserConnection(contexts.Create(socket), this, place, address);
        }

        Interlocked.Decrement(ref open);
        Refuse(socket.RemoteEndPoint, limitReason);
        socket.Dispose();
        return null;
    }

    /// <summary>Counts the refusal, and logs it unless the same reason was logged within the last minute.</summary>
    internal void Refuse(EndPoint? remote, string reason)
    {
        metrics?.Rejected();
        rejections.Add(remote?.ToString() ?? "a user", reason);
    }

    /// <summary>An accepted connection was closed.</summary>
    internal void Release()
    {
        if (Interlocked.Decrement(ref open) == 0 && areClosing)
        {
            drained.TrySetResult();
        }
    }

    /// <summary>
    /// Called after the server has stopped accepting connections. From now on, each response tells its client that the server will close
    /// the connection. Returns when all clients have disconnected, or after a short timeout.
    /// </summary>
    internal async Task DrainAsync(CancellationToken cancellation)
    {
        areClosing = true;
        if (Interlocked.CompareExchange(ref open, 0, 0) > 0)
        {
            await drained.Task.WaitAsync(DrainTimeout, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static int ReserveFor(int connections) => Math.Clamp(connections / ConnectionsPerReserved, MinReserve, MaxReserve);
}
