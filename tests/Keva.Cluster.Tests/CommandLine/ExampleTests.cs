using System.CommandLine;
using Keva.Cli.Arguments;
using Keva.Client;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>
/// Runs the examples from the commands' help against real nodes, changing only addresses and directories. If a command can print JSON, its
/// first example runs again with JSON output. Other tests cover the examples that <see cref="MembershipExampleTests">change the
/// members</see> or <see cref="LongRunningExampleTests">do not end</see>.
/// </summary>
public sealed class ExampleTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task The_token_examples_work_after_the_bootstrap_token_is_created()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, name: "orders");
        var runner = new ExampleRunner(cluster);
        var lines = Examples.Locking.SelectMany(Examples.Of)
            .OrderByDescending(line => line.Contains("--bootstrap", StringComparison.Ordinal))
            .ToList();
        Assert.Equal(0, (await runner.RunAsync(lines[0])).ExitCode);
        foreach (var line in lines.Skip(1))
        {
            await Examples.AssertPrintsJsonAsync(runner, $"KEVA_TOKEN=$(cat admin.token) {line} --format json");
        }
    }

    [FactOnLinux]
    public async Task The_examples_for_versions_work_once_the_keys_have_the_revisions_that_they_name()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await using var keva = new KevaClient(cluster.Nodes[0].Url);
        var runner = new ExampleRunner(cluster);
        await RunAsync(Examples.ForVersions[0]);
        await SetAtAsync(42, "settings/price");
        await SetAtAsync(57, "settings/price");
        await SetAtAsync(60, "settings/password");
        await SetAtAsync(62, "settings/secrets/key");

        foreach (var path in Examples.ForVersions[1..])
        {
            await RunAsync(path);
        }

        async Task RunAsync(string path)
        {
            foreach (var line in Examples.Of(path).OrderByDescending(line => line.Contains("--if-revision", StringComparison.Ordinal)))
            {
                await Examples.AssertPrintsJsonAsync(runner, line + " --format json");
            }
        }

        async Task SetAtAsync(long revision, string key)
        {
            for (var last = 0L; last < revision - 1;)
            {
                last = await keva.SetAsync("filler", "");
            }

            Assert.Equal(revision, await keva.SetAsync(key, FormattableString.Invariant($"value {revision}")));
        }
    }

    [FactOnLinux]
    public async Task Harmless_help_examples_succeed_and_print_valid_JSON()
    {
        // Gossip keys can be changed only if gossip is already encrypted.
        await using var cluster = await ClusterUnderTest.StartAsync(
            output, settings: ["gossip.encrypt-key=AAECAwQFBgcICQoLDA0ODw=="], name: "orders");
        var runner = new ExampleRunner(cluster);
        await Eventually.BecomesTrueAsync(
            async () => (await runner.RunAsync("keva rtt host2 host3")).ExitCode == 0,
            "the distances are known",
            pause: Eventually.ProgramPollInterval);

        var withJson = new HashSet<Command>();
        foreach (var (command, line) in Examples.All.Where(example => Examples.Kind(example) is null))
        {
            var result = await runner.RunAsync(line);
            Assert.True(result.ExitCode == 0, $"$ {line}\nexits with {result.ExitCode}: {result.Errors}");
            Assert.True(result.Errors.Length == 0, $"$ {line}\n{result.Errors}");
            if (HelpText.OptionsOf(command).Any(option => option.Name == "--format")
                && !line.Contains("format", StringComparison.Ordinal)
                && !line.Contains("keva kv delete", StringComparison.Ordinal)
                && withJson.Add(command))
            {
                await Examples.AssertPrintsJsonAsync(runner, line + " --format json");
            }
            else if (line.Contains("format json", StringComparison.Ordinal))
            {
                Examples.AssertIsJson(line, result);
            }
        }

        await runner.RunAsync("keva kv set greeting hello");
        await Examples.AssertPrintsJsonAsync(runner, "keva kv delete greeting --format json");
    }
}
