using System.Net;
using Keva.Node.Base.Network;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Keva.Node.Http.Connections;

/// <summary>Tells Kestrel the addresses for which a host and a port stand.</summary>
internal static class EndPoints
{
    /// <summary>Also adds loopback, so that commands on the node's machine need no address.</summary>
    /// <returns>The added loopback address; null if the host needs none.</returns>
    public static async Task<OptionalEndPoint?> AddAsync(
        KestrelServerOptions kestrelOptions, KevaHttpOptions options, CancellationToken cancellation)
    {
        var host = options.Host.Trim('[', ']');
        var isAddress = IPAddress.TryParse(host, out var literal);
        if (options.Port == 0 && !isAddress)
        {
            throw new IOException("a port of 0 needs an IP address, because every address would get a port of its own");
        }

        if (host == KevaHttpOptions.AnyHost)
        {
            kestrelOptions.ListenAnyIP(options.Port);
            return null;
        }

        if (string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase))
        {
            kestrelOptions.ListenLocalhost(options.Port);
            return null;
        }

        var addresses = isAddress ? [literal!] : await Task.Run(() => ListeningAddresses.ForHost(host), cancellation);
        foreach (var address in addresses)
        {
            kestrelOptions.Listen(address, options.Port);
        }

        // A node at 127.0.0.2 must leave 127.0.0.1 to its neighbour, which may start later.
        var leavesLoopback = options.HasNeighbourOnLoopback || addresses.All(IPAddress.IsLoopback);
        if (options.Port == 0 || leavesLoopback || addresses.Contains(IPAddress.Loopback))
        {
            return null;
        }

        var loopback = new OptionalEndPoint(IPAddress.Loopback, options.Port);
        kestrelOptions.Listen(loopback);
        return loopback;
    }
}
