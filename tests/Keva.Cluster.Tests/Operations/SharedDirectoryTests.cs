using System.Globalization;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Operations;

/// <summary>Two processes that are given the same working directory.</summary>
public sealed class SharedDirectoryTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task A_second_node_cannot_write_to_a_directory_in_use_even_without_flock()
    {
        // .NET then does without flock(2), as on network file systems that lack it.
        var environment = new Dictionary<string, string> { ["DOTNET_SYSTEM_IO_DISABLEFILELOCKING"] = "1" };
        await using var cluster = new ClusterUnderTest(output, size: 1);
        var node = cluster.Nodes[0];
        node.Environment = environment;
        node.Start();
        await cluster.WaitUntilReadyAsync();
        Assert.True((await node.Client.SetAsync("a", "b")).IsSuccess);

        // Pause the first node, or its background cleanup would look like writes of the second node. It keeps its locks.
        node.Pause();
        var before = Files(node.DataDirectory);

        string AnyPort() => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{FreePorts.Next()}");
        var second = await KevaProcess.RunAsync(
            [
                "start", "--node-identity", node.Name, "--working-directory", node.DataDirectory,
                "--keva-address", AnyPort(), "--user-address", AnyPort(),
            ],
            environment: environment);

        Assert.Equal(1, second.ExitCode);
        Assert.Contains($"is in use by another process (process id {node.Process.Id})", second.Errors, StringComparison.Ordinal);
        Assert.Equal(before, Files(node.DataDirectory));
        node.Resume();
    }

    private static (string Name, DateTime Changed)[] Files(string directory) =>
        [.. new DirectoryInfo(directory)
            .GetFiles()
            .OrderBy(file => file.Name, StringComparer.Ordinal)
            .Select(file => (file.Name, file.LastWriteTimeUtc))];
}
