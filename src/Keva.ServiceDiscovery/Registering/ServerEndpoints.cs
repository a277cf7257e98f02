using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;

namespace Keva.ServiceDiscovery.Registering;

/// <summary>Turns the addresses at which a web server listens into URLs at which others reach that server.</summary>
internal static class ServerEndpoints
{
    /// <param name="findOwnAddress">Called only if the server listens on a wildcard.</param>
    public static Uri[] Of(IEnumerable<string> listening, Func<IPAddress> findOwnAddress) =>
    [
        .. listening.Select(BindingAddress.Parse)
            .Where(static address => !address.IsUnixPipe && !address.IsNamedPipe)
            .Select(address => new UriBuilder(
                address.Scheme, ServiceKeys.IsWildcard(address.Host) ? findOwnAddress().ToString() : address.Host, address.Port).Uri)
            .Distinct(),
    ];

    /// <summary>Prefers an interface with a gateway, and IPv4. A machine without a network has only its loopback address.</summary>
    public static IPAddress FindOwnAddress() =>
        (from card in NetworkInterface.GetAllNetworkInterfaces()
         where card.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown
         let properties = card.GetIPProperties()
         from address in properties.UnicastAddresses.Select(static unicast => unicast.Address)
         where !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal && address.GetAddressBytes() is not [169, 254, _, _]
         orderby properties.GatewayAddresses.Count == 0, address.AddressFamily != AddressFamily.InterNetwork
         select address).FirstOrDefault() ?? IPAddress.Loopback;
}
