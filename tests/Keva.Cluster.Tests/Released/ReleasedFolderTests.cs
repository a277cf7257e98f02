using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>The release's own program writes the folders of <c>keva init</c> for each run, because certificates expire.</summary>
public sealed class ReleasedFolderTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactIfCommit(Releases.Release1_0)]
    [Trait(Tier.Name, Tier.Release)]
    public async Task The_folders_of_release_1_0_start_a_node_and_let_the_operator_sign_in_and_add_a_node()
    {
        string[] addresses = [NewAddress(), NewAddress()];
        await RunAsync(await Releases.ProgramOfAsync(Releases.Release1_0), "init", "prod", $"db1,{addresses[0]}");

        await using var first = Start("db1");
        await RunAsync(KevaProcess.ProgramPath, "login", "prod/operator");
        await RunAsync(KevaProcess.ProgramPath, "init", "prod", "--add", $"db2,{addresses[1]}");
        await using var second = Start("db2", "--join", addresses[0]);

        await Eventually.BecomesTrueAsync(() => second.Errors.Contains("Ready after", StringComparison.Ordinal), "the new node is ready");
        var shown = await BashCommand.RunAsync(
            ". prod/operator/env && keva cluster show", directory.Path, new Dictionary<string, string>());
        Assert.All(addresses, address => Assert.Contains(address, shown.Output, StringComparison.Ordinal));
    }

    private static string NewAddress() => FormattableString.Invariant($"127.0.0.1:{FreePorts.NextRange(1)}");

    private async Task RunAsync(string program, params string[] arguments)
    {
        var result = await KevaProcess.RunAsync(arguments, directory: directory.Path, program: program);
        Assert.True(result.ExitCode == 0, result.Errors);
    }

    private KevaProcess Start(string name, params string[] options) => KevaProcess.Start(
    [
        "start", "--config-file", directory.Sub($"prod/{name}/keva.toml"), "--node-identity", name,
        "--working-directory", directory.Sub(name), "--set", $"backup.directory={directory.Path}", .. options,
    ]);
}
