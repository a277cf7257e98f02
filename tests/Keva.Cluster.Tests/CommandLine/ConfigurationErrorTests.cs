using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>The error messages for invalid options and configuration.</summary>
public sealed class ConfigurationErrorTests(ITestOutputHelper output)
{
    private const string GoodNode = "[[node]]\nidentity='host1'\naddress='127.0.0.1'\nkeva_port='3700'\nuser_port='3800'\n";

    /// <summary>A keva.toml, the line that is wrong, and a word that the message must have.</summary>
    public static TheoryData<string, int, string> BadFiles => new()
    {
        { "[[node]\n", 1, "]" },
        { GoodNode + "colour='red'\n", 6, "colour" },
        { "[cluster]\nnom='x'\n" + GoodNode, 2, "nom" },
        { "[clutser]\nname='x'\n" + GoodNode, 1, "clutser" },
        { GoodNode + GoodNode.Replace("370", "371").Replace("380", "381"), 6, "host1" },
        { GoodNode + GoodNode.Replace("host1", "host2").Replace("3800", "3801"), 6, "3700" },
        { GoodNode.Replace("'3700'", "'70000'"), 4, "70000" },
        { GoodNode.Replace("'3700'", "'many'"), 4, "many" },
        { GoodNode.Replace("'3700'", "'3800'"), 1, "3800" },
        { GoodNode.Replace("user_port='3800'\n", ""), 1, "user_port" },
        { GoodNode.Replace("'host1'", "''"), 2, "identity" },
        { GoodNode + "wait_time='-1'\n", 6, "wait_time" },
        { GoodNode + "[http]\nrequest_timeout='soon'\n", 7, "soon" },
        { GoodNode + "identity='again'\n", 6, "identity" },
    };

    public static TheoryData<string, string> BadOptions => new()
    {
        { "--no-such-option", "--no-such-option" },
        { "frobnicate", "frobnicate" },
        { "start --set raft.no-such-setting=1", "raft.no-such-setting" },
        { "start --set raft.election-timeout=fast", "raft.election-timeout" },
        { "start --set raft.election-timeout", "raft.election-timeout" },
        { "start --set raft.heartbeat-interval=2s", "raft.heartbeat-interval" },
        { "start --hocon nowhere.conf", "nowhere.conf" },
        { "start --config-file nowhere.toml --node-identity host1", "nowhere.toml" },
        { "start --keva-address 127.0.0.1 --user-address 127.0.0.1:3800", "host:port" },
        { "start --keva-address 127.0.0.1:1 --user-address 127.0.0.1:99999", "99999" },
        { "start --join 127.0.0.1:3700", "--join" },
        { "dev --nodes 0", "--nodes" },
        { "dev --nodes many", "--nodes is a number, not 'many'" },
        { "dev --base-port 65535", "--base-port" },
        { "kv", "get, set, delete" },
        { "kv get", "needs a key" },
        { "kv set a", "needs a value" },
        { "kv get a --address nonsense", "nonsense" },
        { "kv get a --format xml", "xml" },
        { "config", "show, check" },
    };

    [Theory]
    [MemberData(nameof(BadFiles))]
    public async Task A_mistake_in_keva_toml_gives_one_error_with_the_file_and_line_number(string text, int line, string word)
    {
        using var directory = new TemporaryDirectory();
        var file = directory.WriteFile("keva.toml", text);
        var result = await KevaProcess.RunAsync(
            "start", "--config-file", file, "--node-identity", "host1", "--working-directory", directory.Sub("data"));
        output.WriteLine(result.Errors);
        Assert.Equal(2, result.ExitCode);
        var only = Assert.Single(result.ErrorLines);
        Assert.StartsWith($"keva: {file}:{line}", only, StringComparison.Ordinal);
        Assert.Contains(word, only[$"keva: {file}".Length..], StringComparison.Ordinal);
        Assert.False(Directory.Exists(directory.Sub("data")), "nothing is made for a node that cannot start");
    }

    [Theory]
    [MemberData(nameof(BadOptions))]
    public async Task An_invalid_option_gives_one_error_that_names_the_option(string arguments, string word)
    {
        using var directory = new TemporaryDirectory();
        var result = await KevaProcess.RunAsync(arguments.Split(' '), directory: directory.Path);
        output.WriteLine(result.Errors);
        Assert.Equal(2, result.ExitCode);
        Assert.Contains(word, Assert.Single(result.ErrorLines), StringComparison.Ordinal);
        Assert.Empty(result.Output);
        Assert.Empty(Directory.GetFileSystemEntries(directory.Path));
    }

    [Fact]
    public async Task An_unknown_setting_in_the_environment_gives_an_error_that_names_the_variable()
    {
        using var directory = new TemporaryDirectory();
        var result = await KevaProcess.RunAsync(
            ["start"], environment: new Dictionary<string, string> { ["KEVA__RAFT__ELECTION_TIMEOUTS"] = "1s" }, directory: directory.Path);
        Assert.Equal(2, result.ExitCode);
        Assert.Contains("KEVA__RAFT__ELECTION_TIMEOUTS", Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_error_for_an_unknown_identity_lists_the_configured_nodes()
    {
        using var directory = new TemporaryDirectory();
        var file = directory.WriteFile("keva.toml", GoodNode);
        var result = await KevaProcess.RunAsync("start", "--config-file", file, "--node-identity", "host9");
        Assert.Equal(2, result.ExitCode);
        var only = Assert.Single(result.ErrorLines);
        Assert.Contains("host9", only, StringComparison.Ordinal);
        Assert.Contains("host1", only, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_refuses_a_directory_that_is_in_use_or_belongs_to_another_node()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 2);
        var (first, second) = (cluster.Nodes[0], cluster.Nodes[1]);

        var inUse = await StartOnAsync(cluster, second.Name, first.DataDirectory);
        Assert.Equal(1, inUse.ExitCode);
        Assert.Contains(first.DataDirectory, Assert.Single(inUse.ErrorLines), StringComparison.Ordinal);
        Assert.Contains("in use", inUse.Errors, StringComparison.Ordinal);
        Assert.Contains(first.Process.Id.ToString(CultureInfo.InvariantCulture), inUse.Errors, StringComparison.Ordinal);

        await first.StopAsync();
        var anothers = await StartOnAsync(cluster, second.Name, first.DataDirectory);
        Assert.Equal(1, anothers.ExitCode);
        Assert.Contains(first.DataDirectory, Assert.Single(anothers.ErrorLines), StringComparison.Ordinal);
        Assert.Contains("'host1'", anothers.Errors, StringComparison.Ordinal);
        Assert.Contains("'host2'", anothers.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait(Builds.Name, Builds.Both)]
    public async Task Start_names_a_port_that_is_in_use(bool peerPort)
    {
        using var directory = new TemporaryDirectory();
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        var (keva, user) = peerPort ? (port, FreePorts.Next()) : (FreePorts.Next(), port);
        var result = await KevaProcess.RunAsync(
            "start", "--working-directory", directory.Sub("data"),
            "--keva-address", $"127.0.0.1:{keva}", "--user-address", $"127.0.0.1:{user}");
        output.WriteLine(result.Errors);
        Assert.Equal(1, result.ExitCode);
        var said = Assert.Single(result.ErrorLines, line => line.StartsWith("keva: ", StringComparison.Ordinal));
        Assert.Contains(port.ToString(CultureInfo.InvariantCulture), said, StringComparison.Ordinal);
        Assert.Contains("in use", said, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public async Task Config_check_validates_and_config_show_prints_the_effective_settings()
    {
        using var directory = new TemporaryDirectory();
        var file = directory.WriteFile("keva.toml", GoodNode + "[http]\nrequest_timeout='7s'\n");
        string[] options = ["--config-file", file, "--node-identity", "host1"];

        var check = await KevaProcess.RunAsync(["config", "check", .. options]);
        Assert.Equal(0, check.ExitCode);
        Assert.Contains("good", check.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("--config-file", check.Output, StringComparison.Ordinal);

        var show = await KevaProcess.RunAsync(["config", "show", .. options, "--set", "raft.election-timeout=800ms"]);
        Assert.Equal(0, show.ExitCode);
        var lines = show.Output.Split('\n');
        Assert.Contains(lines, line =>
            line.StartsWith("raft.election-timeout ", StringComparison.Ordinal)
            && line.Contains("800ms", StringComparison.Ordinal)
            && line.Contains("--set", StringComparison.Ordinal));
        Assert.Contains(lines, line =>
            line.StartsWith("http.request-timeout ", StringComparison.Ordinal)
            && line.Contains("7s", StringComparison.Ordinal)
            && line.Contains($"{file}:7", StringComparison.Ordinal));
        Assert.Contains(lines, line =>
            line.StartsWith("raft.heartbeat-interval ", StringComparison.Ordinal) && line.Contains("100ms", StringComparison.Ordinal));

        var bad = await KevaProcess.RunAsync(["config", "check", .. options, "--set", "raft.election-timeout=1ms"]);
        Assert.Equal(2, bad.ExitCode);
        Assert.Empty(bad.Output);
        Assert.NotEmpty(bad.ErrorLines);
    }

    [Fact]
    public async Task Config_check_says_that_it_has_read_no_file()
    {
        var check = await KevaProcess.RunAsync("config", "check", "--hocon", "wan");

        Assert.Equal((0, ""), (check.ExitCode, check.Errors));
        Assert.Contains("--config-file", check.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("store.evict-prefixes", "cache/,tmp/*")]
    [InlineData("raft.election-timeout", "2m")]
    [InlineData("akka.cluster.downing-provider-class", "Own")]
    public async Task Config_check_prints_a_warning_only_once_for_all_nodes(string setting, string value)
    {
        var file = Repository.PathOf("keva.toml");

        var check = await KevaProcess.RunAsync("config", "check", "--config-file", file, "--set", $"{setting}={value}", "--format", "json");

        Assert.True(check.ExitCode == 0, check.Errors);
        Assert.Contains(setting, Assert.Single(check.ErrorLines), StringComparison.Ordinal);
        var result = JsonElement.Parse(check.Output);
        Assert.Equal((1, file), (result.GetProperty("warnings").GetArrayLength(), result.GetProperty("files")[0].GetString()));
    }

    [Theory]
    [InlineData("s3://bucket/x", 2, "is a URL")]
    [InlineData("file", 2, "is a file")]
    [InlineData("data/backups", 0, "inside the working directory")]
    [InlineData("data-backups", 0, "")]
    public async Task Config_check_finds_a_backup_directory_that_protects_nothing(string path, int exitCode, string problem)
    {
        using var directory = new TemporaryDirectory();
        directory.WriteFile("file", "");

        var check = await KevaProcess.RunAsync(
            ["config", "check", "--working-directory", "data", "--set", $"backup.directory={path}"], directory: directory.Path);

        Assert.Equal((exitCode, problem == ""), (check.ExitCode, check.Errors == ""));
        Assert.Contains(problem, check.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Config_show_describes_the_requested_setting_or_section()
    {
        var one = await KevaProcess.RunAsync(["config", "show", "raft.retained-log-bytes"]);
        Assert.Equal(0, one.ExitCode);
        Assert.Matches(
            @"^raft\.retained-log-bytes = 16MiB  \(built-in reference\.conf:\d+\)\n  .* log .*\n(  .+\n)*  Size, 0B to 64GiB\.\n$",
            one.Output);

        var group = await KevaProcess.RunAsync(["config", "show", "store", "--format", "json"]);
        using var settings = JsonDocument.Parse(group.Output);
        Assert.Equal(
            [
                "store.empty-group-lifetime", "store.evict-prefixes", "store.history-bytes", "store.max-bytes", "store.max-key-bytes",
                "store.max-value-bytes", "store.previous-values", "store.quotas",
            ],
            settings.RootElement.EnumerateArray().Select(setting => setting.GetProperty("path").GetString()));
        Assert.All(
            settings.RootElement.EnumerateArray(),
            setting => Assert.Matches("Size, |Time, |Values: ", setting.GetProperty("description").GetString()));

        var unknown = await KevaProcess.RunAsync(["config", "show", "raft.election-timeuot"]);
        Assert.Equal(2, unknown.ExitCode);
        Assert.Equal(
            "keva: there is no setting 'raft.election-timeuot'; did you mean 'raft.election-timeout'?", Assert.Single(unknown.ErrorLines));
    }

    [FactOnLinux]
    public async Task Config_show_prints_errors_after_the_settings()
    {
        using var directory = new TemporaryDirectory();
        var shown = await BashCommand.RunAsync(
            "keva config show --set raft.election-timeout=1ms 2>&1", directory.Path, new Dictionary<string, string>());
        Assert.Equal(2, shown.ExitCode);
        var lines = shown.Output.TrimEnd().Split('\n');
        Assert.StartsWith("keva: --set raft.election-timeout: ", lines[^1], StringComparison.Ordinal);
        Assert.Contains("raft.election-timeout", string.Concat(lines[..^1]), StringComparison.Ordinal);
    }

    [FactOnLinux]
    [Trait(Builds.Name, Builds.Both)]
    public async Task A_low_open_file_limit_gives_an_error_that_suggests_ulimit()
    {
        foreach (var (files, command) in new[] { (60, "members"), (200, "start") })
        {
            await using var keva = KevaProcess.Start([command], openFiles: files);
            var end = await keva.WaitForEndAsync();
            Assert.Equal(2, end.ExitCode);
            Assert.Matches($"may open only {files} files.*ulimit -n", Assert.Single(end.ErrorLines));
        }
    }

    [Fact]
    public async Task A_wait_time_without_a_unit_is_no_error_and_means_seconds()
    {
        await using var cluster = new ClusterUnderTest(output, size: 1);
        var node = cluster.Nodes[0];
        await File.AppendAllTextAsync(cluster.ConfigFile, "wait_time='5'\n");

        node.Adopt(KevaProcess.Start(
            ["start", "--config-file", cluster.ConfigFile, "--node-identity", node.Name, "--working-directory", node.DataDirectory]));

        await node.WaitUntilReadyAsync();
        using var identity = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(node.DataDirectory, "node.json")));
        Assert.Equal(5000, identity.RootElement.GetProperty("election_timeout_ms").GetInt32());
    }

    private static Task<ProgramResult> StartOnAsync(ClusterUnderTest cluster, string name, string directory) =>
        KevaProcess.RunAsync("start", "--config-file", cluster.ConfigFile, "--node-identity", name, "--working-directory", directory);
}
