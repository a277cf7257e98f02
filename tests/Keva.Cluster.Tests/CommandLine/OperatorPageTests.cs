using System.Text.RegularExpressions;
using Keva.Cluster.Tests.Backups;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>
/// Runs all commands of the pages for operators, in the order of the page and word for word, on a cluster called <c>orders</c>. Only
/// addresses and the directory <c>/backup</c> differ. Each test sets up the situation that the page assumes before a command.
/// </summary>
public sealed partial class OperatorPageTests(ITestOutputHelper output)
{
    private const string UnderLoad = "SecuringProcedureTests runs these commands while applications use the cluster";
    private const string Alternatives = "the commands are alternatives, and no sequence; PageCommandTests checks their options";
    private const string UnderSystemd = "SystemdTests runs these commands on servers that boot systemd";

    /// <summary>Sections whose commands do not run here, and why.</summary>
    private static readonly Dictionary<string, string> RunElsewhere = new(StringComparer.Ordinal)
    {
        ["From a seed list"] = "the command needs three machines; SeedListTests and FormationTests cover it",
        ["Spread keys from a backup"] = "the command needs a second, empty cluster; SpreadBackupTests runs it",
        ["Choosing the keys"] = Alternatives,
        ["Changing a space"] = Alternatives,
        ["With systemd"] = UnderSystemd,
        ["Going back with systemd"] = UnderSystemd,
        ["TLS for a running cluster"] = UnderLoad,
        ["Tokens for a running cluster"] = UnderLoad,
    };

    /// <summary>The setup to run before a block of commands, keyed by the start of the block's first command.</summary>
    private readonly Dictionary<string, Func<Task>> situations = new(StringComparer.Ordinal);

    // Stands in for the page's revision 511, and for its "ten minutes ago", because no cluster of a test is so old.
    private long beforeMistake;

    [FactOnLinux]
    public async Task The_commands_on_the_operations_page_work()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, name: "orders", settings: ElectionTimeouts.Quick);
        situations["keva start --config-file keva.toml --node-identity host1"] = () => StopAsync(cluster.Nodes);
        situations["keva start --config-file keva.toml --node-identity host3"] = cluster["host3"].KillAsync;
        situations["keva start --config-file keva.toml --node-identity host2"] = cluster["host2"].KillAsync;
        await RunAsync("operations/OPERATIONS.md", cluster);
    }

    [FactOnLinux]
    public async Task The_commands_on_the_upgrades_page_work()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, name: "orders");
        await RunAsync("operations/UPGRADES.md", cluster);
    }

    [FactOnLinux]
    public async Task The_commands_on_the_security_page_work()
    {
        await using var cluster = new ClusterUnderTest(output, name: "orders");
        situations["export KEVA_CA"] = async () =>
        {
            cluster.StartAll();
            await Task.WhenAll(cluster.Nodes.Select(node => node.WaitForLogAsync("Ready after")));
        };
        await RunAsync("operations/SECURITY.md", cluster);
    }

    [FactOnLinux]
    public async Task The_commands_on_the_backup_page_work()
    {
        using var backups = new TemporaryDirectory();
        string[] settings = [.. ElectionTimeouts.Quick, .. ChangeSteps.SettingsFor(backups.Path)];
        await using var cluster = await ClusterUnderTest.StartAsync(output, name: "orders", settings: settings);
        var client = cluster.Nodes[0].Client;
        situations["keva backup history settings/"] = async () =>
        {
            Directory.CreateSymbolicLink(Path.Combine(cluster.DirectoryPath, "backup", "keva"), backups.Path);

            // A node's late first backup would have the second write, before any change file has the first.
            await Task.WhenAll(cluster.Nodes.Select(node => node.WaitUntilChangesAreSavedAsync()));
            beforeMistake = (await client.SetAsync("settings/price", "10")).Revision;
            await ChangeSteps.WaitForRevisionAsync(backups.Path, (await client.SetAsync("settings/price", "0")).Revision);
        };
        situations["keva backup list"] = () => LoseAsync(cluster.Nodes);
        situations["keva backup build"] = async () =>
        {
            await LoseAsync(cluster["host1"]);
            await StopAsync(cluster["host2"], cluster["host3"]);
        };
        situations["keva kv get greeting"] = async () => Assert.True((await client.SetAsync("greeting", "hello")).IsSuccess);
        situations["keva export"] = async () =>
        {
            Assert.True((await client.SetAsync("users/ann", "1")).IsSuccess);
            Assert.True((await client.SetAsync("users/photo", [0xff, 0xd8, 0xff, 0xe0])).IsSuccess);
            Assert.True((await client.SendAsync(HttpMethod.Put, "/v1/storage/key/users/session?ttl=30m", "x"u8.ToArray())).IsSuccess);
        };
        await RunAsync("operations/BACKUP.md", cluster);
    }

    [FactOnLinux]
    public async Task The_commands_on_the_membership_page_work()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, name: "orders", settings: ElectionTimeouts.Quick);
        situations["keva cluster down"] = async () =>
        {
            await cluster["host3"].KillAsync();
            await cluster["host1"].WaitForStatusAsync("host3", "failed");
        };
        await RunAsync("operations/MEMBERSHIP.md", cluster);
    }

    [FactOnLinux]
    public async Task The_commands_on_the_growing_page_work()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, name: "orders");
        var client = cluster.Nodes[0].Client;
        situations["keva restore nightly.backup --space"] = async () =>
        {
            await cluster.CreateSpacesAsync("cache/");
            Assert.True((await client.SetAsync("cache/a", "1")).IsSuccess);
            await cluster.Nodes[0].DoAsync("backup", Path.Combine(cluster.DirectoryPath, "nightly.backup"));
            Assert.True((await client.SendAsync(HttpMethod.Delete, "/v1/spaces/cache/")).IsSuccess);
        };
        await RunAsync("operations/GROWING.md", cluster);
    }

    /// <summary>HttpDocumentTests runs the page's other examples, on a gateway without a cluster.</summary>
    [FactOnLinux]
    public async Task The_commands_for_a_history_on_the_HTTP_page_bring_the_earlier_value_back()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await RunAsync("reference/HTTP.md", cluster, onlySection: "The history of a key");
        Assert.Equal("10", (await cluster.Nodes[0].Client.SendAsync(HttpMethod.Get, "/v1/storage/key/settings/price")).Text);
    }

    [Fact]
    public async Task Every_excluded_section_exists_and_has_commands()
    {
        var pages = Repository.ManualPages.Select(PageCodeBlock.ReadAllAsync);
        var sections = (await Task.WhenAll(pages)).SelectMany(page => page).Select(block => block.Section);
        Assert.Empty(RunElsewhere.Keys.Except(sections, StringComparer.Ordinal));
    }

    private static Task StopAsync(params NodeUnderTest[] nodes) => Task.WhenAll(nodes.Select(node => node.StopAsync()));

    private static async Task LoseAsync(params NodeUnderTest[] nodes)
    {
        await Task.WhenAll(nodes.Select(node => node.KillAsync()));
        foreach (var node in nodes)
        {
            node.Wipe();
        }
    }

    private static async Task WaitUntilVotesAsync(NodeUnderTest node)
    {
        await node.WaitUntilReadyAsync();
        await Eventually.BecomesTrueAsync(
            async () => (await node.Client.ClusterAsync()).Members.All(member => member.IsVoter && member.Status == "up"),
            $"{node.Name} and all others vote");
        await node.WaitUntilMembersServeAsync();
    }

    /// <summary>The page says that the SQL journal needs the ordinary build.</summary>
    private static string WithFittingBuild(string line) =>
        line.Contains("journal.plugin=sql", StringComparison.Ordinal) ? $"'{KevaProcess.OrdinaryPath}'{line["keva".Length..]}" : line;

    /// <summary>The node that the command starts; null if it does something else.</summary>
    private static NodeUnderTest? NodeStartedBy(string line, ClusterUnderTest cluster)
    {
        var match = NodeStart().Match(line);
        var name = match.Groups["name"].Value;
        return !match.Success ? null : cluster.Nodes.SingleOrDefault(node => node.Name == name) ?? cluster.Add(name);
    }

    [GeneratedRegex(
        @"^keva (start|--config-file) .*--node-identity (?<name>\S+)",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1_000)]
    private static partial Regex NodeStart();

    private static async Task AssertWorksAsync(string line, string? printed, ExampleRunner runner)
    {
        if (line.StartsWith("keva cluster tail", StringComparison.Ordinal))
        {
            await using var process = runner.Start(line);
            await Eventually.BecomesTrueAsync(() => process.Errors.Contains("following", StringComparison.Ordinal), $"'{line}' has begun");
            process.Send(UnixSignal.Interrupt);
            Assert.Equal(0, (await process.WaitForEndAsync()).ExitCode);
            return;
        }

        // The page tells scripts to wait until this check succeeds.
        if (line.Contains("| jq -e", StringComparison.Ordinal))
        {
            await Eventually.BecomesTrueAsync(
                async () => (await runner.RunAsync(line)).ExitCode == 0, $"'{line}' succeeds", pause: Eventually.ProgramPollInterval);
            return;
        }

        var result = await runner.RunAsync(line);
        var expected = line.Split(' ') switch
        {
            [_, "cluster", "recover", ..] => 2,
            [_, "cluster", "repair", "--working-directory", ..] => 1,
            _ => 0,
        };
        Assert.True(result.ExitCode == expected, $"$ {line}\nexits with {result.ExitCode}: {result.Output}{result.Errors}");
        var output = (result.Output + result.Errors).Trim();
        Assert.True(
            printed is null || WithoutVariableParts(printed) == WithoutVariableParts(output),
            $"$ {line}\nprints\n{output}\nand not what the page says:\n{printed}");
    }

    /// <summary>Masks numbers, secrets and the cluster's name, because the page shows the output of another cluster.</summary>
    private static string WithoutVariableParts(string printed) =>
        VariableParts().Replace(printed, "…").Replace("'orders'", "'keva'", StringComparison.Ordinal);

    [GeneratedRegex(@"keva_\S+|\d[\d.:TZ-]*( [KMG]?i?B\b)?", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex VariableParts();

    private async Task RunAsync(string page, ClusterUnderTest cluster, string? onlySection = null)
    {
        Directory.CreateDirectory(Path.Combine(cluster.DirectoryPath, "backup"));
        var runner = new ExampleRunner(cluster);
        var blocks = (await PageCodeBlock.ReadAllAsync(page))
            .Where(block => onlySection is null ? !RunElsewhere.ContainsKey(block.Section) : block.Section == onlySection);
        foreach (var block in blocks)
        {
            if (situations.Keys.SingleOrDefault(begin => block.Commands[0].Line.StartsWith(begin, StringComparison.Ordinal))
                is { } situation)
            {
                await situations[situation]();
                situations.Remove(situation);
            }

            var started = new List<NodeUnderTest>();
            foreach (var (line, printed) in block.Commands)
            {
                output.WriteLine($"$ {line}");
                if (NodeStartedBy(line, cluster) is { } node)
                {
                    node.Adopt(runner.Start(WithFittingBuild(line)));
                    started.Add(node);
                }
                else
                {
                    var typed = line
                        .Replace("--until 511", $"--until {beforeMistake}", StringComparison.Ordinal)
                        .Replace("--until 10m", $"--until {beforeMistake}", StringComparison.Ordinal);
                    await AssertWorksAsync(typed, printed, runner);
                }
            }

            // In the middle of a repair, the lost nodes are still members.
            foreach (var node in started)
            {
                await (block.Section == "After a loss" && started.Count > 1 ? node.WaitUntilReadyAsync() : WaitUntilVotesAsync(node));
            }
        }

        Assert.Empty(situations.Keys);
    }
}
