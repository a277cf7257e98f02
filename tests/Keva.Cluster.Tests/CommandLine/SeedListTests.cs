using System.Net;
using Keva.Cli.Hosting;
using Keva.Cli.Printing;
using Keva.Cluster.Tests.Harness;
using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class SeedListTests
{
    [Theory]
    [InlineData("a,b,c", "b", "b b:3700 b:3800")]
    [InlineData("a:4000,b:4000,c:4000", "c", "c-4000 c:4000 c:4100")]
    [InlineData("[fd00::1],[fd00::2],[fd00::3]", "fd00::2", "ip-fd00--2 [fd00::2]:3700 [fd00::2]:3800")]
    [InlineData("debian,b,c", "debian", "debian 10.0.0.4:3700 10.0.0.4:3800")]
    [InlineData("a,b,c", "d", "10.0.0.4 10.0.0.4:3700 10.0.0.4:3800")]
    public void The_same_seed_list_gives_each_machine_its_own_identity_and_addresses(string join, string machine, string node)
    {
        var settings = SettingsLoader.Load(SeedList.Complete(new StartOptions { Join = [join] }, 3, new Machine(machine))).Settings!;

        Assert.Equal(node, $"{settings.Identity} {settings.PeerEndpoint} {settings.HttpEndpoint}");
        Assert.Equal((3, 3), (settings.JoinAddresses.Length, settings.Membership.BootstrapExpect));
    }

    [Theory]
    [InlineData("", "b:3700")]
    [InlineData("[[node]]\nidentity = 'b'\naddress = 'listed'\nkeva_port = 1\nuser_port = 2", "listed:1")]
    public void A_seed_list_gives_the_addresses_unless_the_file_lists_nodes(string nodes, string address)
    {
        using var directory = new TemporaryDirectory();
        var file = directory.WriteFile("keva.toml", $"[security]\ntokens = true\n{nodes}");
        var given = new StartOptions { Join = ["a,b,c"], ConfigFile = file, NodeIdentity = nodes.Length > 0 ? "b" : null };

        var settings = SettingsLoader.Load(SeedList.Complete(given, 3, new Machine("b"))).Settings!;

        Assert.Equal(("b", address, true), (settings.Identity, settings.PeerEndpoint.ToString(), settings.Security.Tokens));
    }

    [Fact]
    public void A_seed_list_does_not_start_a_node_whose_file_is_empty()
    {
        using var directory = new TemporaryDirectory();
        var given = new StartOptions { Join = ["a,b,c"], ConfigFile = directory.WriteFile("keva.toml", ""), NodeIdentity = "b" };

        Assert.False(SettingsLoader.Load(SeedList.Complete(given, 3, new Machine("b"))).IsValid);
    }

    [Fact]
    public void Options_that_the_user_gives_stay_as_they_are()
    {
        var given = new StartOptions { Join = ["a:1"], NodeIdentity = "x", KevaAddress = "b:2", UserAddress = "b:3" };

        var options = SeedList.Complete(given, expected: null, new Machine("a"));

        Assert.Equal(("x", "b:2", "b:3"), (options.NodeIdentity, options.KevaAddress, options.UserAddress));
    }

    [Theory]
    [InlineData("", 3, "--expect needs --join")]
    [InlineData("a,b,c", 0, "from 1 to 9")]
    [InlineData("a,b,c,d", 2, "two clusters")]
    [InlineData("a:1,a:2,b:1", 3, "--keva-address")]
    [InlineData("a", null, "--keva-address")]
    [InlineData("unknown", null, "--keva-address")]
    public void An_ambiguous_or_unsafe_seed_list_is_refused(string join, int? expected, string problem)
    {
        var options = new StartOptions { Join = join.Length == 0 ? [] : [join] };

        var refusal = Assert.Throws<InputException>(() => SeedList.Complete(options, expected, new Machine("a")));

        Assert.Contains(problem, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_takes_its_name_from_the_seed_list_even_if_the_name_resolves_late()
    {
        var options = SeedList.Complete(new StartOptions { Join = ["db1,db2,late3"] }, expected: 3, new Machine("late3"));

        Assert.Equal("late3", options.NodeIdentity);
    }

    private sealed class Machine(string name) : ILocalNetwork
    {
        private bool resolvesOwnName = !name.StartsWith("late", StringComparison.Ordinal);

        public void AwaitNames(IReadOnlyList<string> hosts) => resolvesOwnName = true;

        public bool IsThisMachine(string host) => resolvesOwnName && host == name;

        public bool IsLoopback(string host) => host == "debian";

        public IPAddress? AddressTowards(string host) => host == "unknown" ? null : IPAddress.Parse("10.0.0.4");
    }
}
