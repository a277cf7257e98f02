using System.Globalization;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>The program as a single-file bundle, in which parts of the base library do not work.</summary>
public sealed class SingleFileTests
{
    [FactIfPublished]
    public async Task It_starts_nodes_that_serve()
    {
        using var directory = new TemporaryDirectory();
        await DotnetProgram.RunAsync(
            "publish src/Keva.Cli/Keva.Cli.csproj -p:AheadOfTime=true -p:PublishSingleFile=true", directory.Sub("program"));
        Assert.Empty(Directory.GetFiles(directory.Sub("program"), "*.dll"));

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

    /// <summary>A test that needs the output of <c>scripts/publish</c>, from which the single file is made.</summary>
    [AttributeUsage(AttributeTargets.Method)]
    private sealed class FactIfPublishedAttribute : FactAttribute
    {
        public FactIfPublishedAttribute()
        {
            if (Environment.GetEnvironmentVariable("KEVA_PROGRAM") is null)
            {
                Skip = "needs KEVA_PROGRAM to name what scripts/publish has made";
            }
        }
    }
}
