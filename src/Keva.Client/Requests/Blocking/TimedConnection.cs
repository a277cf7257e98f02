using System.Net;
using System.Net.Sockets;

namespace Keva.Client.Requests.Blocking;

/// <summary>
/// A connection with a deadline for connecting, reading and writing. It needs no timer: timers run on the thread pool, whose threads may
/// all be waiting for connections like this one.
/// </summary>
internal sealed class TimedConnection : NetworkStream
{
    /// <summary>How often a connecting thread checks whether the caller has cancelled.</summary>
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(50);

    private TimedConnection(Socket socket, long end)
        : base(socket, ownsSocket: true) => End = end;

    /// <summary>The deadline after which reads and writes fail, as a value of <see cref="Environment.TickCount64"/>.</summary>
    public long End { get; set; }

    /// <summary>Connects to the first address that accepts the connection.</summary>
    /// <exception cref="SocketException">No address accepts the connection, or the time limit is reached.</exception>
    public static TimedConnection Open(string host, int port, long end, CancellationToken cancellation)
    {
        SocketException? problem = null;
        foreach (var address in Dns.GetHostAddresses(host))
        {
            var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                Connect(socket, new IPEndPoint(address, port), end, cancellation);
                return new TimedConnection(socket, end);
            }
            catch (SocketException exception)
            {
                socket.Dispose();
                problem = exception;
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        }

        throw problem ?? new SocketException((int)SocketError.HostNotFound);
    }

    /// <summary>Whether a connection has timed out.</summary>
    public static bool IsTimeout(Exception exception) =>
        exception.GetBaseException() is SocketException { SocketErrorCode: SocketError.TimedOut };

    public override int Read(byte[] buffer, int offset, int count)
    {
        ReadTimeout = TimeLeft(End);
        return base.Read(buffer, offset, count);
    }

    public override void Write(byte[] buffer, int offset, int count)
    {
        WriteTimeout = TimeLeft(End);
        base.Write(buffer, offset, count);
    }

    /// <summary>Never returns zero, because sockets treat a timeout of zero as "no limit".</summary>
    private static int TimeLeft(long end) => (int)Math.Clamp(end - Environment.TickCount64, 1, int.MaxValue);

    /// <summary>Connects in non-blocking mode, because a blocking connect has no time limit.</summary>
    private static void Connect(Socket socket, IPEndPoint address, long end, CancellationToken cancellation)
    {
        socket.Blocking = false;
        try
        {
            socket.Connect(address);
        }
        catch (SocketException exception) when (exception.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            while (!socket.Poll(Slice, SelectMode.SelectWrite))
            {
                cancellation.ThrowIfCancellationRequested();
                if (Environment.TickCount64 >= end)
                {
                    throw new SocketException((int)SocketError.TimedOut);
                }
            }

            if (socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is int error and not 0)
            {
                throw new SocketException(error);
            }
        }

        socket.Blocking = true;
    }
}
