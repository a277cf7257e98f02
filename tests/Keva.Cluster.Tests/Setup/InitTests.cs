using System.Runtime.Versioning;
using Keva.Cli.Commands.Setup;
using Keva.Cli.Printing;
using Keva.Cluster.Tests.DiskErrors;
using Keva.Cluster.Tests.Harness;
using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;

namespace Keva.Cluster.Tests.Setup;

public sealed class InitTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    private string Prod => directory.Sub("prod");

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("db1.example.com", "db1.example.com", "db1.example.com:3800")]
    [InlineData("10.0.0.1", "10.0.0.1", "10.0.0.1:3800")]
    [InlineData("fd00::1", "ip-fd00--1", "[fd00::1]:3800")]
    [InlineData("[fd00::1]", "ip-fd00--1", "[fd00::1]:3800")]
    [InlineData("7,[fd00::1]:4000,keva.example.com", "7", "[fd00::1]:4100")]
    [InlineData("My_Host:4000", "My_Host-4000", "My_Host:4100")]
    public async Task Each_form_of_a_host_gives_valid_settings_and_a_valid_certificate(string host, string name, string userAddress)
    {
        Create(host);

        var file = Path.Combine(Prod, name, "keva.toml");
        var check = await KevaProcess.RunAsync("config", "check", "--config-file", file);

        Assert.Equal((0, ""), (check.ExitCode, check.Errors));
        Assert.Equal(userAddress, SettingsLoader.Load(new StartOptions { ConfigFile = file }).Settings!.HttpEndpoint.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("Operator")]
    [InlineData("ca")]
    [InlineData("../up,10.0.0.2")]
    [InlineData("it's")]
    [InlineData("bücher")]
    [InlineData("db-")]
    [InlineData("0.0.0.0")]
    [InlineData("db2,fe80::1%eth0")]
    [InlineData("db2:65500")]
    [InlineData("https://db2")]
    [InlineData("10.0.0.2,10.0.0.3")]
    [InlineData("db2,10.0.0.1")]
    public void An_unusable_host_is_refused_and_leaves_no_file(string host)
    {
        Assert.Throws<InputException>(() => Create("db1,10.0.0.1", host));
        Assert.Empty(Directory.GetFileSystemEntries(directory.Path));
    }

    [FactOnLinux]
    [SupportedOSPlatform("linux")]
    public void Secrets_are_private_and_those_of_the_operator_reach_no_node()
    {
        Create("db1", "db2");
        ClusterFolders.Add(Prod, PlannedNode.From("db3"), etcdPort: null);

        var files = Contents();
        string[] secrets = ["operator/ca.key", "operator/bootstrap-secret", "db1/db1.key", "db3/db3.key"];
        Assert.All(secrets, secret => Assert.Equal(secret, Assert.Single(CopiesOf(secret))));
        Assert.All(
            secrets.Concat(CopiesOf("operator/gossip.key")),
            file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(Prod, file))));

        IEnumerable<string> CopiesOf(string file) =>
            files.Keys.Where(other => files[other].Contains(files[file].Trim(), StringComparison.Ordinal));
    }

    [Fact]
    public void Neither_a_second_init_nor_an_added_node_overwrites_a_file()
    {
        Create("db1");
        var before = Contents();

        Assert.Throws<IOException>(() => Create("db2"));
        Assert.Throws<IOException>(() => ClusterFolders.Add(Prod, PlannedNode.From("DB1,10.0.0.9"), etcdPort: null));
        Assert.Throws<InputException>(() => ClusterFolders.Add(Prod, PlannedNode.From("db2,db1"), etcdPort: null));
        Assert.Equal(before, Contents());
        ClusterFolders.Add(Prod, PlannedNode.From("db2"), etcdPort: null);
        Assert.Empty(before.Except(Contents()));
    }

    [Theory]
    [InlineData("db2")]
    [InlineData("operator/db2.added.toml")]
    public void An_added_node_keeps_its_address_as_long_as_either_of_its_records_is_left(string deleted)
    {
        Create("db1");
        ClusterFolders.Add(Prod, PlannedNode.From("db2,10.0.0.2"), etcdPort: null);
        Directory.Move(Path.Combine(Prod, deleted), directory.Sub("elsewhere"));

        Assert.Throws<InputException>(() => ClusterFolders.Add(Prod, PlannedNode.From("db3,10.0.0.2"), etcdPort: null));
        Assert.Throws<InputException>(() => ClusterFolders.Add(Prod, PlannedNode.From("db3,10.0.0.2:3800"), etcdPort: null));
        ClusterFolders.Add(Prod, PlannedNode.From("db3,10.0.0.2:3701"), etcdPort: null);
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_disk_error_at_the_last_step_leaves_no_file()
    {
        using var disk = new FailingDisk(await DiskSweep.CompileAsync(directory), new(DiskCall.Sync, "/", 2, DiskFault.InputOutput));

        var result = await disk.RunAsync("init", disk.PathOf("prod"), "db1");

        Assert.Equal(1, result.ExitCode);
        disk.AssertOutcomeIsTrue();
        Assert.Empty(Directory.GetFileSystemEntries(disk.PathOf("")));
    }

    [FactIfProgram("promtool")]
    public async Task Prometheus_accepts_its_configuration()
    {
        Create("db1", "fd00::2");
        directory.WriteFile("prod/operator/metrics.token", "keva_token");

        var result = await KevaProcess.RunAsync(["check", "config", directory.Sub("prod/operator/prometheus.yml")], program: "promtool");

        Assert.True(result.ExitCode == 0, result.Output + result.Errors);
    }

    private void Create(params string[] hosts) => ClusterFolders.Create(Prod, "keva", [.. hosts.Select(PlannedNode.From)], etcdPort: null);

    private Dictionary<string, string> Contents() => Directory.GetFiles(Prod, "*", SearchOption.AllDirectories)
        .ToDictionary(file => Path.GetRelativePath(Prod, file), File.ReadAllText, StringComparer.Ordinal);
}
