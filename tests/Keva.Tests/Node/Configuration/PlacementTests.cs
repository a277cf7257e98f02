using Keva.Node.Base.Network;
using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;

namespace Keva.Tests.Node.Configuration;

public sealed class PlacementTests
{
    [Fact]
    public void Address_options_are_refused_for_a_node_listed_in_the_file()
    {
        var file = Repository.PathOf("keva.toml");
        Assert.StartsWith(
            $"--keva-address: {file}:",
            Problem(
                new StartOptions { ConfigFile = file, NodeIdentity = "host1", KevaAddress = "127.0.0.1:1", UserAddress = "127.0.0.1:2" }),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("127.0.0.1:1", null, "--user-address: --keva-address and --user-address belong together; give both, each as host:port")]
    [InlineData(null, "127.0.0.1:1", "--keva-address: --keva-address and --user-address belong together; give both, each as host:port")]
    [InlineData(
        "127.0.0.1",
        "127.0.0.1:1",
        "--keva-address: '127.0.0.1' is not of the form host:port (an IPv6 address needs brackets: [::1]:3700)")]
    [InlineData(
        "::1:3700", "127.0.0.1:1", "--keva-address: '::1:3700' is not of the form host:port (an IPv6 address needs brackets: [::1]:3700)")]
    [InlineData(
        "[::1]", "127.0.0.1:1", "--keva-address: '[::1]' is not of the form host:port (an IPv6 address needs brackets: [::1]:3700)")]
    [InlineData("127.0.0.1:", "127.0.0.1:1", "--keva-address: '' is not a port: it must be a number from 1 to 65535")]
    [InlineData("127.0.0.1:70000", "127.0.0.1:1", "--keva-address: '70000' is not a port: it must be a number from 1 to 65535")]
    [InlineData(":3700", "127.0.0.1:1", "--keva-address: the host is empty")]
    [InlineData("*:3700", "127.0.0.1:1", "--keva-address: '*' is neither a host name nor an IP address")]
    [InlineData(
        "[::]:3700",
        "127.0.0.1:1",
        "--keva-address: '::' stands for every address of this machine; give one that the other nodes can reach")]
    [InlineData(
        "localhost:3700",
        "127.0.0.1:3700",
        "--user-address: 127.0.0.1:3700 is the --keva-address, too; nodes and users need different ports")]
    public void An_invalid_node_address_is_refused(string? kevaAddress, string? userAddress, string expected)
    {
        Assert.Equal(expected, Problem(new StartOptions { NodeIdentity = "x", KevaAddress = kevaAddress, UserAddress = userAddress }));
    }

    [Fact]
    public void The_error_for_addresses_too_long_for_gossip_names_their_options()
    {
        var host = string.Concat(Enumerable.Repeat("abcdefghi.", 20)) + "example";
        var expected = "the node's addresses and the cluster's name are 31 bytes too long together for gossip; "
            + "shorten the host, or cluster.name";

        Assert.Equal(
            $"--keva-address, --user-address: {expected}",
            Problem(new StartOptions { NodeIdentity = "x", KevaAddress = $"{host}:3700", UserAddress = $"{host}:3800" }));
    }

    [Fact]
    public void An_identity_without_addresses_is_refused()
    {
        Assert.Equal(
            "--node-identity: the addresses of 'host1' are not known; "
            + "give --config-file with a file that lists this node, or --keva-address and --user-address",
            Problem(new StartOptions { NodeIdentity = "host1" }));
    }

    [Fact]
    public void A_joining_node_needs_an_identity_and_addresses()
    {
        Assert.Equal(
            "--join: a node that joins needs a name of its own: --node-identity NAME",
            Problem(new StartOptions { Join = ["127.0.0.1:1"] }));
        Assert.StartsWith(
            "--join: the addresses of 'x' are not known",
            Problem(new StartOptions { NodeIdentity = "x", Join = ["127.0.0.1:1"] }),
            StringComparison.Ordinal);
        Assert.StartsWith(
            "--join: 'x' is not of the form host:port",
            Problem(new StartOptions { NodeIdentity = "x", Join = ["x"], KevaAddress = "h:1", UserAddress = "h:2" }),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "--working-directory: the path is empty")]
    [InlineData(" ", "--working-directory: the path is empty")]
    public void An_invalid_working_directory_path_is_refused(string path, string expected)
    {
        Assert.Equal(expected, Problem(new StartOptions { WorkingDirectory = path }));
    }

    [Theory]
    [InlineData("-x")]
    [InlineData("")]
    [InlineData("a/b")]
    [InlineData("ä")]
    public void An_invalid_identity_is_refused(string identity)
    {
        Assert.StartsWith(
            $"--node-identity: '{identity}' is not a name",
            Problem(new StartOptions { NodeIdentity = identity, KevaAddress = "h:1", UserAddress = "h:2" }),
            StringComparison.Ordinal);
    }

    [Fact]
    public void The_error_for_an_unknown_profile_lists_the_valid_profiles()
    {
        Assert.Equal(
            "--hocon nosuch: there is no such file; give a file, or a profile: local, lan, wan",
            Problem(new StartOptions { Hocon = ["nosuch"] }));
    }

    [Theory]
    [InlineData("localhost:1", "localhost", 1)]
    [InlineData("h-1.example_x.org:65535", "h-1.example_x.org", 65535)]
    [InlineData("10.0.0.1:3700", "10.0.0.1", 3700)]
    [InlineData("[fe80::1%eth0]:3700", "fe80::1%eth0", 3700)]
    public void An_address_round_trips(string text, string host, int port)
    {
        Assert.True(HostAndPort.TryParse(text, out var address, out _));
        Assert.Equal(new HostAndPort(host, port), address);
        Assert.Equal(text, address.ToString());
    }

    private static string Problem(StartOptions options)
    {
        var result = SettingsLoader.Load(options);
        Assert.Null(result.Settings);
        return Assert.Single(result.Problems).ToString();
    }
}
