using System.Net;
using System.Net.Sockets;

namespace Keva.Node.Base.Network;

/// <summary>Resolves the host in a node's settings to the IP addresses on which the node listens.</summary>
internal static class ListeningAddresses
{
    private static readonly AddressFamily[] Families = [AddressFamily.InterNetwork, AddressFamily.InterNetworkV6];

    /// <summary>The host's addresses that belong to this machine.</summary>
    /// <exception cref="SocketException">The name cannot be resolved.</exception>
    public static IPAddress[] ForHost(string host) => FilterLocal(Resolve(host));

    /// <summary>
    /// Returns those of the addresses that belong to this machine. If none does, returns all of them, so that binding them fails with an
    /// error for the user.
    /// </summary>
    internal static IPAddress[] FilterLocal(IPAddress[] addresses)
    {
        var own = Array.FindAll(addresses, IsLocal);
        return own.Length > 0 ? own : addresses;
    }

    private static IPAddress[] Resolve(string host)
    {
        if (IPAddress.TryParse(host, out var literal))
        {
            return [literal];
        }

        if (string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase))
        {
            return [IPAddress.Loopback, IPAddress.IPv6Loopback];
        }

        return string.Equals(host, Dns.GetHostName(), StringComparison.OrdinalIgnoreCase)
            ? ResolveOwnName(host)
            : Dns.GetHostAddresses(host);
    }

    /// <summary>
    /// Resolves the machine's own name to its first IPv4 and its first IPv6 address. For this name, .NET by default also returns the
    /// addresses of all interfaces. A node that listened on all of those addresses would be reachable from networks that the user did not
    /// choose. If the name has no address at all, this method throws.
    /// </summary>
    private static IPAddress[] ResolveOwnName(string host)
    {
        var addresses = new List<IPAddress>();
        SocketException? unknown = null;
        foreach (var family in Families)
        {
            try
            {
                addresses.AddRange(Dns.GetHostAddresses(host, family).Take(1));
            }
            catch (SocketException exception)
            {
                unknown = exception;
            }
        }

        return addresses.Count > 0 ? [.. addresses] : throw unknown ?? new SocketException((int)SocketError.HostNotFound);
    }

    private static bool IsLocal(IPAddress address)
    {
        try
        {
            using var probe = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            probe.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
