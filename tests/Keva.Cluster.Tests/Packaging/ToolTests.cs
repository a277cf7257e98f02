using System.Globalization;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>The program as <c>dotnet tool install keva</c> installs it.</summary>
[Collection(PackedPackages.Name)]
public sealed class ToolTests(PackedPackages packed)
{
    [FactOnLinux]
    public async Task The_installed_dotnet_tool_starts_a_working_node()
    {
        using var directory = new TemporaryDirectory();
        directory.WriteFile("nuget.config", packed.OnlySource);
        var installed = await BashCommand.RunAsync(
            "dotnet tool install keva --prerelease --tool-path tool --configfile nuget.config",
            directory.Path,
            new Dictionary<string, string>());
        Assert.True(installed.ExitCode == 0, installed.Output + installed.Errors);

        var port = FreePorts.NextRange(1);
        await using var dev = KevaProcess.Start(
            ["dev", "--nodes", "1", "--directory", directory.Sub("dev"), "--base-port", port.ToString(CultureInfo.InvariantCulture)],
            program: directory.Sub("tool/keva"));
        await Eventually.BecomesTrueAsync(() => dev.HasExited || dev.Output.Contains("is up", StringComparison.Ordinal), "the node is up");
        using var client = new NodeClient(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port + 100}"));
        Assert.True((await client.SetAsync("greeting", "hello")).IsSuccess, dev.Errors);

        dev.Send(UnixSignal.Terminate);
        Assert.Equal(0, (await dev.WaitForEndAsync()).ExitCode);
    }
}
