using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Keva.Node.Gossip.Sockets;

/// <summary>
/// Chooses the address at which other nodes reach this one. Normally that is the address on which the node listens. If the node listens on
/// all addresses, one of this machine's addresses is chosen. If there are several candidates, an IPv4 address that other machines can reach
/// is preferred, because not every node has IPv6.
/// </summary>
internal static class AdvertisedAddress
{
    public static IPEndPoint Choose(IReadOnlyList<IPEndPoint> listening)
    {
        var first = listening[0];
        if (!first.Address.Equals(IPAddress.Any) && !first.Address.Equals(IPAddress.IPv6Any))
        {
            return listening.FirstOrDefault(
                local => local.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(local.Address), first);
        }

        var addresses = NetworkInterface.GetAllNetworkInterfaces()
            .Where(adapter => adapter.OperationalStatus == OperationalStatus.Up
                && adapter.NetworkInterfaceType != NetworkInterfaceType.Loopback)
            .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses, (_, address) => address.Address)
            .Where(address => !address.IsIPv6LinkLocal && !IPAddress.IsLoopback(address))
            .ToList();

        // A socket on all IPv6 addresses also accepts IPv4, and more machines can reach an IPv4 address.
        var chosen = addresses.Find(address => address.AddressFamily == AddressFamily.InterNetwork)
            ?? addresses.Find(_ => first.AddressFamily == AddressFamily.InterNetworkV6)
            ?? (first.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Loopback : IPAddress.IPv6Loopback);
        return new IPEndPoint(chosen, first.Port);
    }
}
