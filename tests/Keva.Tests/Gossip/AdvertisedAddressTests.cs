using System.Net;
using Keva.Node.Platform.Gossip.Sockets;

namespace Keva.Tests.Gossip;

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
    public void Of_the_addresses_where_a_node_listens_others_are_told_one_that_most_can_reach(string listening, string advertised) =>
        Assert.Equal(
            new IPEndPoint(IPAddress.Parse(advertised), 3700),
            AdvertisedAddress.Of([.. listening.Split(' ').Select(address => new IPEndPoint(IPAddress.Parse(address), 3700))]));
}
