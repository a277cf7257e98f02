using System.Net;
using Keva.Node.Base.Network;
using Keva.Node.Gateway.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Keva.Node.Fronts.Http.Connections;

/// <summary>Tells Kestrel the addresses for which a host and a port stand.</summary>
internal static class EndPoints
{
    public static async Task AddAsync(KestrelServerOptions kestrelOptions, KevaHttpOptions options, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(options.Host.Trim('[', ']'), out var address))
        {
            kestrelOptions.Listen(address, options.Port);
        }
        else if (options.Port == 0)
        {
            throw new IOException("a port of 0 needs an IP address, because every address would get a port of its own");
        }
        else if (options.Host == KevaHttpOptions.AnyHost)
        {
            kestrelOptions.ListenAnyIP(options.Port);
        }
        else if (string.Equals(options.Host, "localhost", StringComparison.OrdinalIgnoreCase))
        {
            kestrelOptions.ListenLocalhost(options.Port);
        }
        else
        {
            foreach (var resolved in await Task.Run(() => ListeningAddresses.ForHost(options.Host), cancellation))
            {
                kestrelOptions.Listen(resolved, options.Port);
            }
        }
    }
}
