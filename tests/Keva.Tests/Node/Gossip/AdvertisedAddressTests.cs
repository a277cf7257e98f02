using System.Net;
using Keva.Node.Gossip.Sockets;

namespace Keva.Tests.Node.Gossip;

public sealed class AdvertisedAddressTests
{
    [Theory]
    [InlineData("10.0.0.1", "10.0.0.1")]
    [InlineData("fd00::1", "fd00::1")]
    [InlineData("fd00::1 10.0.0.1", "10.0.0.1")]
    [InlineData("10.0.0.1 fd00::1", "10.0.0.1")]
    [InlineData("fd00::1 127.0.1.1 10.0.0.1 10.0.0.2", "10.0.0.1")]
    [InlineData("fd00::1 127.0.1.1", "fd00::1")]
    [InlineData("127.0.0.1 ::1", "127.0.0.1")]
    [InlineData("::1", "::1")]
    public void A_node_advertises_its_most_widely_reachable_listening_address(string listening, string advertised) =>
        Assert.Equal(
            new IPEndPoint(IPAddress.Parse(advertised), 3700),
            AdvertisedAddress.Choose([.. listening.Split(' ').Select(address => new IPEndPoint(IPAddress.Parse(address), 3700))]));
}
