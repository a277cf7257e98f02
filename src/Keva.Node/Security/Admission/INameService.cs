using System.Net;
using System.Net.NetworkInformation;

namespace Keva.Node.Security.Admission;

/// <summary>Finds the addresses of other machines, and of this machine.</summary>
internal interface INameService
{
    /// <exception cref="System.Net.Sockets.SocketException">The name is unknown, or no name server answers.</exception>
    Task<IPAddress[]> ResolveAsync(string host);

    /// <exception cref="NetworkInformationException">The operating system does not list its addresses.</exception>
    Task<IPAddress[]> ListOwnAddressesAsync();
}

/// <summary>Asks the operating system, on the thread pool.</summary>
internal sealed class SystemNameService : INameService
{
    public Task<IPAddress[]> ResolveAsync(string host) => Dns.GetHostAddressesAsync(host);

    public Task<IPAddress[]> ListOwnAddressesAsync() => Task.Run(static () => NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses, (_, unicast) => unicast.Address)
        .ToArray());
}
