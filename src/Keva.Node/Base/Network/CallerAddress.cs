using System.Net;
using System.Net.Sockets;

namespace Keva.Node.Base.Network;

/// <summary>Gives a machine's address one form, whichever socket or name server has reported it.</summary>
internal static class CallerAddress
{
    /// <summary>Returns <see cref="IPAddress.None"/> for an unknown address.</summary>
    public static IPAddress Of(IPAddress? address) => address switch
    {
        null => IPAddress.None,
        { IsIPv4MappedToIPv6: true } => address.MapToIPv4(),
        { AddressFamily: AddressFamily.InterNetworkV6, ScopeId: not 0 } => new IPAddress(address.GetAddressBytes()),
        _ => address,
    };

    /// <summary>The address at the other end of a connected socket.</summary>
    public static IPAddress Of(Socket socket) => Of((socket.RemoteEndPoint as IPEndPoint)?.Address);
}
