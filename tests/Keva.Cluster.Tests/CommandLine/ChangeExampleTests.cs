using Keva.Cluster.Tests.Backups;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>The examples in the help that read a backup directory.</summary>
public sealed class ChangeExampleTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task The_examples_for_a_backup_directory_work()
    {
        using var backups = new TemporaryDirectory();
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, ChangeSteps.SettingsFor(backups.Path));
        var (node, runner) = (cluster.Nodes[0], new ExampleRunner(cluster));
        var parent = Directory.CreateDirectory(Path.Combine(cluster.DirectoryPath, "backup"));
        Directory.CreateSymbolicLink(Path.Combine(parent.FullName, "keva"), backups.Path);
        await node.WaitUntilChangesAreSavedAsync();
        var tenMinutesAgo = (await node.Client.SetAsync("settings/price", "10")).Revision;
        await ChangeSteps.WaitForRevisionAsync(backups.Path, (await node.Client.SetAsync("settings/price", "0")).Revision);

        foreach (var (_, line) in Examples.All.Where(example => Examples.Kind(example) == Examples.ForChanges))
        {
            var result = await runner.RunAsync(line.Replace("--until 10m", $"--until {tenMinutesAgo}", StringComparison.Ordinal));
            Assert.True(result.ExitCode == 0, $"$ {line}\nexits with {result.ExitCode}: {result.Errors}");
        }

        Assert.Equal("10", (await node.Client.GetAsync("settings/price")).Text);
        await Examples.AssertPrintsJsonAsync(runner, "keva backup build /backup/keva --until latest --output built.backup --format json");
    }
}
