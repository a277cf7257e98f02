using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Keva.Tests;

/// <summary>
/// Ports on the loopback interface, for programs that cannot take port 0. Each port is free for TCP and UDP. A port stays reserved until
/// this process ends, even while the program that uses the port is down.
/// </summary>
/// <remarks>
/// All ports lie outside of the range from which the system takes ports for outgoing connections. Test processes that run at the same time
/// share them in blocks: a block belongs to the process that listens on the block's first port.
/// </remarks>
internal static class FreePorts
{
    private const int First = 10_000;
    private const int BlockSize = 250;

    private static readonly List<Socket> Claims = [];
    private static readonly SortedSet<int> Left = [];

    public static int Next() => Take([0]);

    /// <summary>Returns the first of <paramref name="count"/> consecutive ports. Also reserves the same range 100 ports higher.</summary>
    public static int NextRange(int count) => Take([.. Enumerable.Range(0, count), .. Enumerable.Range(100, count)]);

    /// <summary>The first and the last port that the system takes for outgoing connections.</summary>
    public static (int Low, int High) OutgoingPorts()
    {
        const string Setting = "/proc/sys/net/ipv4/ip_local_port_range";
        if (!File.Exists(Setting))
        {
            return (32_768, IPEndPoint.MaxPort); // holds for Windows and macOS
        }

        var range = File.ReadAllText(Setting).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return (int.Parse(range[0], CultureInfo.InvariantCulture), int.Parse(range[1], CultureInfo.InvariantCulture));
    }

    private static int Take(int[] offsets)
    {
        lock (Left)
        {
            while (true)
            {
                var first = Left.FirstOrDefault(port =>
                    Array.TrueForAll(offsets, offset => Left.Contains(port + offset) && IsFree(port + offset)));
                if (first != 0)
                {
                    Left.ExceptWith(offsets.Select(offset => first + offset));
                    return first;
                }

                Left.UnionWith(Enumerable.Range(ClaimBlock() + 1, BlockSize - 1));
            }
        }
    }

    private static int ClaimBlock()
    {
        var (low, high) = OutgoingPorts();
        var blocks = Enumerable.Range(0, (IPEndPoint.MaxPort + 1 - First) / BlockSize)
            .Select(static number => First + (number * BlockSize))
            .Where(block => block + BlockSize <= low || block > high)
            .ToArray();
        RandomNumberGenerator.Shuffle(blocks.AsSpan());
        foreach (var block in blocks)
        {
            // Two sockets can be bound to the same port, but only one can listen.
            if (TryBind(block, SocketType.Stream, ProtocolType.Tcp, static socket => socket.Listen()) is { } claim)
            {
                Claims.Add(claim);
                return block;
            }
        }

        throw new InvalidOperationException(
            $"no block of {BlockSize} ports is left from {First} up; "
            + $"the system keeps {low} to {high} for outgoing connections (net.ipv4.ip_local_port_range)");
    }

    private static bool IsFree(int port)
    {
        using var tcp = TryBind(port, SocketType.Stream, ProtocolType.Tcp);
        using var udp = TryBind(port, SocketType.Dgram, ProtocolType.Udp);
        return tcp is not null && udp is not null;
    }

    private static Socket? TryBind(int port, SocketType type, ProtocolType protocol, Action<Socket>? use = null)
    {
        var socket = new Socket(AddressFamily.InterNetwork, type, protocol);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            use?.Invoke(socket);
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
