using System.Net;
using Keva.Node.Base.Network;

namespace Keva.Tests.Node.Base;

public sealed class ListeningAddressesTests
{
    [Fact]
    public void The_local_host_name_resolves_to_one_address_per_family()
    {
        var addresses = ListeningAddresses.ForHost(Dns.GetHostName());

        Assert.Contains(Dns.GetHostAddresses(Dns.GetHostName())[0], addresses);
        Assert.Equal(addresses.DistinctBy(address => address.AddressFamily), addresses);
    }

    [Fact]
    public void Addresses_of_other_machines_are_dropped_if_a_local_address_exists()
    {
        // No machine has an address in TEST-NET-1 (RFC 5737).
        var elsewhere = IPAddress.Parse("192.0.2.1");

        Assert.Equal([IPAddress.Loopback], ListeningAddresses.FilterLocal([elsewhere, IPAddress.Loopback]));
        Assert.Equal([elsewhere], ListeningAddresses.FilterLocal([elsewhere]));
    }
}
