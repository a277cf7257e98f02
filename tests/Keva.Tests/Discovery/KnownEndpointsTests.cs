using System.Net;
using System.Text;
using Keva.Client;
using Keva.ServiceDiscovery;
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
        var known = new KnownEndpoints(Grace, clock, "web1");
        known.OnSnapshot(Instances(1, "http://a", "http://b"), changes: null);
        known.OnSnapshot(Instances(1, "http://a"), [Gone("http://b", KevaChangeKind.Expired)]);
        Assert.Equal("a", HostsOf(known));

        known.OnOutage();
        clock.Advance(TimeSpan.FromDays(1));
        known.OnOutage();
        Assert.Equal("a", HostsOf(known));

        known.OnSnapshot(Instances(1, "http://c"), changes: null);
        clock.Advance(Grace - TimeSpan.FromSeconds(1));
        Assert.Equal("a c", HostsOf(known));
        known.OnSnapshot(Instances(1), [Gone("http://c", KevaChangeKind.Expired)]);
        Assert.Equal("a", HostsOf(known));

        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("", HostsOf(known));
    }

    [Fact]
    public void An_instance_gets_no_grace_once_it_has_left_or_has_registered_again()
    {
        var known = new KnownEndpoints(Grace, clock, "web1");
        known.OnSnapshot(Instances(1, "http://a", "http://b", "http://c"), changes: null);
        known.OnOutage();

        known.OnSnapshot(Instances(2, "http://c"), [Gone("http://a", KevaChangeKind.Expired), Gone("http://b", KevaChangeKind.Deleted)]);
        Assert.Equal("a c", HostsOf(known));

        known.OnSnapshot(Instances(3), [Gone("http://c", KevaChangeKind.Expired)]);
        Assert.Equal("a", HostsOf(known));
    }

    [Theory]
    [InlineData("\uFEFFhttp://a:80, https://b\r\n", "a b")]
    [InlineData("http://0.0.0.0:80,http://[::]:80,http://*:80,/etc/passwd,a:80,file:///x,http://c", "c")]
    public void A_value_counts_only_with_its_URLs_of_servers(string value, string hosts)
    {
        var known = new KnownEndpoints(Grace, clock, "web1");

        known.OnSnapshot(Instances(1, value), changes: null);

        Assert.Equal(hosts, HostsOf(known));
    }

    [Theory]
    [InlineData("1.only-on.web2", "10.0.0.7")]
    [InlineData("1.only-on.otherweb1", "10.0.0.7")]
    [InlineData("1.only-on.WEB1", "10.0.0.7 127.0.0.2 [::1] localhost shop.localhost")]
    [InlineData("1", "10.0.0.7 127.0.0.2 [::1] localhost shop.localhost")]
    public void A_caller_leaves_out_the_loopback_URLs_of_another_machine(string id, string hosts)
    {
        var known = new KnownEndpoints(Grace, clock, "web1");
        var value = "http://10.0.0.7,http://127.0.0.2,http://[::1],http://localhost:5000,http://shop.localhost"u8.ToArray();

        known.OnSnapshot(new KevaSnapshot(1, [new KevaEntry("services/orders/" + id, value, 1)]), changes: null);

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

    [Theory]
    [InlineData("http://a:1 http://a:2", "http://a:1,grpc=http://a:2")]
    [InlineData("http://a:2", "http://a:2,grpc=http://a:2")]
    [InlineData("http://a:1 https://a:2", "http://a:1,https://a:2,grpc=https://a:2")]
    [InlineData("http://a:3", "http://a:3,admin=http://a:3")]
    public void Each_scheme_keeps_a_URL_that_callers_of_earlier_releases_understand(string urls, string value)
    {
        var ports = new KestrelPorts(WithoutHttp1: [2], Names: [(1, "Http"), (2, "Grpc"), (3, "Admin"), (3, "no name")]);

        var endpoints = ports.ToEndpoints([.. urls.Split(' ').Select(url => new Uri(url))]).ToList();

        Assert.Equal(value, ServiceKeys.ValueOf(endpoints));
        Assert.Equal(endpoints, ServiceKeys.EndpointsIn(value));
        Assert.All(endpoints, endpoint => Assert.Equal(endpoint.Name is null, Uri.TryCreate(endpoint.ToString(), UriKind.Absolute, out _)));
    }

    /// <summary>Each value is also its key.</summary>
    private static KevaSnapshot Instances(long revision, params string[] values) =>
        new(revision, values.Select(value => new KevaEntry(value, Encoding.UTF8.GetBytes(value), revision)));

    private static KevaChange Gone(string key, KevaChangeKind kind) => new(kind, key, default, Revision: 0);

    private static string HostsOf(KnownEndpoints known) => string.Join(' ', known.Current.Select(endpoint => endpoint.Url.Host));
}
