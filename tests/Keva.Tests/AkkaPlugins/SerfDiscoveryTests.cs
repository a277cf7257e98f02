using System.Net;
using Akka.Discovery;
using Akka.Hosting;
using Keva.Client.Operations;
using Keva.Discovery;
using Keva.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Tests.AkkaPlugins;

/// <summary>Which members the discovery finds through gossip, and at which addresses.</summary>
public sealed class SerfDiscoveryTests
{
    private static readonly KevaGossipMember[] Members =
    [
        Member(
            "host1", "10.0.0.1:3700", "alive", ("cluster", "keva/00000000000000aa"), ("http", "10.0.0.1:3800"), ("keva", "10.0.0.1:3700")),
        Member("host2", "10.0.0.2:3700", "alive", ("cluster", "keva"), ("http", "host2.example:3801"), ("keva", "10.0.0.2:3700")),
        Member("host3", "10.0.0.3:3700", "failed", ("cluster", "keva/00000000000000aa"), ("http", "10.0.0.3:3800")),
        Member("host4", "[::1]:3700", "alive", ("cluster", "keva/00000000000000aa"), ("http", "[::1]:3800")),
        Member("other", "10.0.0.5:3700", "alive", ("cluster", "keva-2/00000000000000bb"), ("http", "10.0.0.5:3800")),
        Member("agent", "10.0.0.6:7946", "alive"),
        Member("shop1", "10.0.0.7:7946", "alive", ("cluster", "shop"), ("management", "10.0.0.8:8558")),
    ];

    [Fact]
    public void A_lookup_by_cluster_name_returns_the_HTTP_addresses_of_its_members() => Assert.Equal(
        [
            new Akka.Discovery.ServiceDiscovery.ResolvedTarget("10.0.0.1", 3800, IPAddress.Parse("10.0.0.1")),
            new Akka.Discovery.ServiceDiscovery.ResolvedTarget("host2.example", 3801, IPAddress.Parse("10.0.0.2")),
            new Akka.Discovery.ServiceDiscovery.ResolvedTarget("::1", 3800, IPAddress.IPv6Loopback),
        ],
        SerfTargets.Resolve(Members, new Lookup("keva")));

    [Fact]
    public void A_port_name_selects_a_gossip_tag_and_members_without_the_tag_have_no_port()
    {
        Assert.Equal([3700, 3700, null], SerfTargets.Resolve(Members, new Lookup("keva", "keva")).Select(target => target.Port));
        Assert.Equal([new("10.0.0.8", 8558, IPAddress.Parse("10.0.0.8"))], SerfTargets.Resolve(Members, new Lookup("shop", "management")));
        Assert.Equal([new("10.0.0.7", null, IPAddress.Parse("10.0.0.7"))], SerfTargets.Resolve(Members, new Lookup("shop", "cluster")));
    }

    [Fact]
    public void A_lookup_of_an_unknown_cluster_name_finds_no_targets() => Assert.Empty(SerfTargets.Resolve(Members, new Lookup("kev")));

    [Fact]
    public async Task A_lookup_throws_after_its_timeout()
    {
        using var silent = new FakeNodeHandler(async (_, cancellation) =>
        {
            await Task.Delay(Timeout.Infinite, cancellation);
            throw new InvalidOperationException();
        });
        using var client = silent.CreateClient();
        await Assert.ThrowsAsync<TimeoutException>(() => new SerfDiscovery(client).Lookup("keva", TimeSpan.FromMilliseconds(50)));
    }

    [Fact]
    public void Serf_becomes_the_default_discovery_method_unless_IsDefaultPlugin_is_false()
    {
        var usual = SettingsOf(new KevaDiscoveryOptions { Address = "http://a:3800" });
        Assert.Equal("serf", usual.GetString("akka.discovery.method"));
        Assert.Equal(typeof(SerfDiscovery), Type.GetType(usual.GetString("akka.discovery.serf.class"), throwOnError: true));
        Assert.Equal("http://a:3800", usual.GetString("akka.discovery.serf.address"));

        var second = SettingsOf(new KevaDiscoveryOptions { ConfigPath = "contacts", IsDefaultPlugin = false });
        Assert.False(second.HasPath("akka.discovery.method"));
        Assert.Equal(typeof(SerfDiscovery), Type.GetType(second.GetString("akka.discovery.contacts.class"), throwOnError: true));
    }

    private static KevaGossipMember Member(string name, string address, string status, params (string Name, string Value)[] tags) =>
        new(name, address, status, tags.ToDictionary(tag => tag.Name, tag => tag.Value, StringComparer.Ordinal));

    private static Akka.Configuration.Config SettingsOf(KevaDiscoveryOptions options)
    {
        var builder = new AkkaConfigurationBuilder(new ServiceCollection(), "app");
        builder.WithKevaDiscovery(options);
        return builder.Configuration.Value;
    }
}
