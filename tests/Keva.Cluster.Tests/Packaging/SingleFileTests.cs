using System.Globalization;
using System.Runtime.InteropServices;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>The self-contained build: a single-file bundle, in which parts of the base library do not work.</summary>
/// <remarks>Publishing changes the files from which other tests make the packages, so this test runs alone.</remarks>
[Collection(nameof(WholeMachine))]
[Trait(Tier.Name, Tier.Release)]
public sealed class SingleFileTests
{
    [FactOnLinux]
    public async Task The_single_file_program_starts_a_working_node()
    {
        using var directory = new TemporaryDirectory();
        var system = $"linux-{RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant()}";
        var published = await BashCommand.RunAsync(
            $"scripts/publish --self-contained {system} '{directory.Sub("program")}'",
            Repository.Root,
            new Dictionary<string, string>(),
            DotnetProgram.Deadline);
        Assert.True(published.ExitCode == 0, published.Output + published.Errors);
        var notices = directory.Sub("program/THIRD-PARTY-NOTICES.txt");
        Assert.Equal([notices, directory.Sub("program/keva")], Directory.GetFiles(directory.Sub("program")).Order(StringComparer.Ordinal));
        Assert.Contains($"\nMicrosoft.NETCore.App.Runtime.{system} ", await File.ReadAllTextAsync(notices), StringComparison.Ordinal);

        var port = FreePorts.NextRange(1);
        await using var dev = KevaProcess.Start(
            ["dev", "--nodes", "1", "--directory", directory.Sub("dev"), "--base-port", port.ToString(CultureInfo.InvariantCulture)],
            program: directory.Sub("program/keva"));
        await Eventually.BecomesTrueAsync(() => dev.HasExited || dev.Output.Contains("is up", StringComparison.Ordinal), "the node is up");
        using var client = new NodeClient(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port + 100}"));
        Assert.True((await client.SetAsync("greeting", "hello")).IsSuccess, dev.Errors);

        dev.Send(UnixSignal.Interrupt);
        Assert.Equal(0, (await dev.WaitForEndAsync()).ExitCode);
    }
}
