using System.Net;
using Keva.Node.Base.Network;

namespace Keva.Tests;

public sealed class ListeningAddressesTests
{
    [Fact]
    public void The_name_of_the_machine_is_what_it_stands_for_and_not_every_interface()
    {
        var addresses = ListeningAddresses.Of(Dns.GetHostName());

        Assert.Contains(Dns.GetHostAddresses(Dns.GetHostName())[0], addresses);
        Assert.Equal(addresses.DistinctBy(address => address.AddressFamily), addresses);
    }

    [Fact]
    public void Of_a_name_that_leads_to_other_machines_too_only_what_is_here_counts()
    {
        // No machine has an address in TEST-NET-1 (RFC 5737).
        var elsewhere = IPAddress.Parse("192.0.2.1");

        Assert.Equal([IPAddress.Loopback], ListeningAddresses.OfThisMachine([elsewhere, IPAddress.Loopback]));
        Assert.Equal([elsewhere], ListeningAddresses.OfThisMachine([elsewhere]));
    }
}
