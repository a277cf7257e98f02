using System.Net;
using System.Net.Sockets;

namespace Keva.Node.Base.Network;

/// <summary>
/// Makes a node call from the address at which it listens, because the other nodes admit that address. On a machine with several
/// addresses, the operating system may choose another one.
/// </summary>
internal static class SourceAddress
{
    /// <exception cref="SocketException">The machine has lost the address.</exception>
    public static void Bind(Socket socket, IPEndPoint to, IReadOnlyList<IPEndPoint> listening)
    {
        if (!IPAddress.IsLoopback(to.Address)
            && listening.FirstOrDefault(own => own.AddressFamily == to.AddressFamily && !IPAddress.IsLoopback(own.Address)) is { } source)
        {
            socket.Bind(new IPEndPoint(source.Address, port: 0));
        }
    }
}
