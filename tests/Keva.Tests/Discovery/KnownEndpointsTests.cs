using System.Net;
using Keva.ServiceDiscovery.Registering;
using Keva.ServiceDiscovery.Resolving;

namespace Keva.Tests.Discovery;

public sealed class KnownEndpointsTests
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private readonly ManualTime clock = new();

    [Fact]
    public void Old_endpoints_outlast_an_outage_and_count_beside_the_new_ones_until_the_grace_is_over()
    {
        var known = new KnownEndpoints(Grace, clock);
        known.OnListed([("1", "http://a"), ("2", "http://b")]);
        known.OnChanged("2", null);
        Assert.Equal("a", HostsOf(known));

        known.OnOutage();
        clock.Advance(TimeSpan.FromDays(1));
        known.OnOutage();
        Assert.Equal("a", HostsOf(known));

        known.OnListed([("3", "http://c")]);
        clock.Advance(Grace - TimeSpan.FromSeconds(1));
        Assert.Equal("a c", HostsOf(known));
        known.OnChanged("3", null);
        Assert.Equal("a", HostsOf(known));

        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("", HostsOf(known));
    }

    [Theory]
    [InlineData("\uFEFFhttp://a:80, https://b\r\n", "a b")]
    [InlineData("http://0.0.0.0:80,http://[::]:80,http://*:80,/etc/passwd,a:80,file:///x,http://c", "c")]
    public void A_value_counts_only_with_its_URLs_of_servers(string value, string hosts)
    {
        var known = new KnownEndpoints(Grace, clock);

        known.OnChanged("1", value);

        Assert.Equal(hosts, HostsOf(known));
    }

    [Fact]
    public void An_instance_registers_neither_a_wildcard_nor_a_socket_file()
    {
        string[] listening =
            ["http://[::]:80", "http://0.0.0.0:80", "https://*:81", "http://+:82", "http://[::1]:83", "http://unix:/run/a"];

        var endpoints = ServerEndpoints.Of(listening, () => IPAddress.Parse("10.0.0.7"));

        Assert.Equal(
            "http://10.0.0.7/ https://10.0.0.7:81/ http://10.0.0.7:82/ http://[::1]:83/", string.Join(' ', endpoints.AsEnumerable()));
        Assert.DoesNotContain(ServerEndpoints.FindOwnAddress(), new[] { IPAddress.Any, IPAddress.IPv6Any });
    }

    private static string HostsOf(KnownEndpoints known) => string.Join(' ', known.Current.Select(url => url.Host));
}
