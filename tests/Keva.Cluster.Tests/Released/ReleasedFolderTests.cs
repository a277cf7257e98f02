using System.Globalization;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Released;

/// <summary>Operators keep the folders of <c>keva init</c> for the life of their cluster.</summary>
/// <remarks>
/// Release 1.0.0 has written the archive, with <c>keva init prod db1,127.0.0.1:3700</c>. Its only change was that certificates last for a
/// hundred years.
/// </remarks>
public sealed class ReleasedFolderTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    [Trait(Tier.Name, Tier.Release)]
    public async Task The_folders_of_release_1_0_start_a_node_and_let_the_operator_sign_in_and_add_a_node()
    {
        int[] ports = [FreePorts.NextRange(1), FreePorts.NextRange(1)];
        var addresses = Array.ConvertAll(ports, port => FormattableString.Invariant($"127.0.0.1:{port}"));
        await DataArchive.UnpackAsync(Releases.PathOf("1.0.0", "folders.tar.br"), directory.Path);
        await ChangePortsAsync(ports[0]);

        await using var first = Start("db1");
        await RunAsync("login", "prod/operator");
        await RunAsync("init", "prod", "--add", $"db2,{addresses[1]}");
        await using var second = Start("db2", "--join", addresses[0]);

        await Eventually.BecomesTrueAsync(() => second.Errors.Contains("Ready after", StringComparison.Ordinal), "the new node is ready");
        var shown = await BashCommand.RunAsync(
            ". prod/operator/env && keva cluster show", directory.Path, new Dictionary<string, string>());
        Assert.All(addresses, address => Assert.Contains(address, shown.Output, StringComparison.Ordinal));
    }

    private async Task ChangePortsAsync(int peerPort)
    {
        foreach (var file in new[] { "prod/db1/keva.toml", "prod/operator/keva.toml", "prod/operator/env" }.Select(directory.Sub))
        {
            var text = (await File.ReadAllTextAsync(file))
                .Replace("3800", "USER_PORT", StringComparison.Ordinal)
                .Replace("3700", peerPort.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
                .Replace("USER_PORT", (peerPort + 100).ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
            await File.WriteAllTextAsync(file, text);
        }
    }

    private async Task RunAsync(params string[] arguments)
    {
        var result = await KevaProcess.RunAsync(arguments, directory: directory.Path);
        Assert.True(result.ExitCode == 0, result.Errors);
    }

    private KevaProcess Start(string name, params string[] options) => KevaProcess.Start(
    [
        "start", "--config-file", directory.Sub($"prod/{name}/keva.toml"), "--node-identity", name,
        "--working-directory", directory.Sub(name), "--set", $"backup.directory={directory.Path}", .. options,
    ]);
}
