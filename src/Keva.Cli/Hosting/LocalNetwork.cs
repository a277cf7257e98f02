using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Keva.Cli.Printing;

namespace Keva.Cli.Hosting;

/// <summary>Asks the operating system about this machine's addresses and routes.</summary>
internal sealed class LocalNetwork : ILocalNetwork
{
    private const int AnyPort = 9;

    private static readonly TimeSpan NameTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookupInterval = TimeSpan.FromMilliseconds(250);

    public void AwaitNames(IReadOnlyList<string> hosts)
    {
        var waited = Stopwatch.StartNew();
        while (!hosts.Any(IsThisMachine) && hosts.Where(host => AddressesOf(host).Length == 0).ToArray() is [_, ..] unresolved)
        {
            if (waited.Elapsed < NameTimeout)
            {
                Thread.Sleep(LookupInterval);
                continue;
            }

            var machine = Environment.MachineName;
            if (unresolved.FirstOrDefault(host => host.Split('.')[0].Equals(machine, StringComparison.OrdinalIgnoreCase)) is { } own)
            {
                Terminal.Error($"warning: '{own}' in --join is this machine's name, but does not resolve; using an IP address instead");
            }

            return;
        }
    }

    public bool IsThisMachine(string host) => AddressesOf(host).Any(address => IPAddress.IsLoopback(address)
        || NetworkInterface.GetAllNetworkInterfaces()
            .Any(adapter => adapter.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(address))));

    public bool IsLoopback(string host) => AddressesOf(host) is [_, ..] addresses && addresses.All(IPAddress.IsLoopback);

    public IPAddress? AddressTowards(string host) => AddressesOf(host).Select(AddressTowards).FirstOrDefault(own => own is not null);

    private static IPAddress? AddressTowards(IPAddress remote)
    {
        try
        {
            // Connecting a UDP socket chooses the route, and sends nothing.
            using var socket = new Socket(remote.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(remote, AnyPort);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static IPAddress[] AddressesOf(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host);
        }
        catch (Exception exception) when (exception is SocketException or ArgumentException)
        {
            // The name of a machine that has not started yet may not resolve.
            return [];
        }
    }
}
