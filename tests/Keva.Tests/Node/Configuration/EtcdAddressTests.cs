using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Configuration;

/// <summary><c>etcd_port</c> and <c>--etcd-address</c> take effect, or are refused.</summary>
public sealed class EtcdAddressTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("keva-");

    public void Dispose() => directory.Delete(recursive: true);

    [Theory]
    [InlineData("", null, "")]
    [InlineData("etcd_port = 2379", null, "http://127.0.0.1:2379")]
    [InlineData("", "db1:2379", "http://db1:2379")]
    [InlineData("etcd_port = 2379", "db1:2379", null)]
    [InlineData("etcd_port = 3800", null, null)]
    [InlineData("etcd_port = 'none'", null, null)]
    [InlineData("", "127.0.0.1:3700", null)]
    [InlineData("", "0.0.0.0:2379", null)]
    public void An_etcd_address_is_accepted_unless_it_is_invalid_or_conflicting(string line, string? option, string? url) =>
        Assert.Equal(url, Load(line, option, 3700, 3800)?.EtcdUrl);

    [Fact]
    public async Task An_embedded_node_refuses_to_start_with_an_etcd_port()
    {
        await using var node =
            new KevaNode(Load("etcd_port = 2379", null, FreePorts.Next(), FreePorts.Next())!, NullLoggerFactory.Instance);

        var refusal = await Assert.ThrowsAsync<IOException>(() => node.StartAsync(CancellationToken.None));

        Assert.Contains("etcd_port", refusal.Message, StringComparison.Ordinal);
    }

    private NodeSettings? Load(string line, string? option, int peers, int users)
    {
        var (file, data) = (Path.Combine(directory.FullName, "keva.toml"), Path.Combine(directory.FullName, "data"));
        File.WriteAllText(
            file,
            FormattableString.Invariant($"[[node]]\nidentity='a'\naddress='127.0.0.1'\nkeva_port={peers}\nuser_port={users}\n{line}"));
        return SettingsLoader.Load(new StartOptions { ConfigFile = file, EtcdAddress = option, WorkingDirectory = data }).Settings;
    }
}
