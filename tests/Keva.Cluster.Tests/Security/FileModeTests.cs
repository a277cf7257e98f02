using System.Runtime.Versioning;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Security;

/// <summary>A working directory that existed before the node may be open to everybody, so each file must protect itself.</summary>
[SupportedOSPlatform("linux")]
public sealed class FileModeTests(ITestOutputHelper output)
{
    private const UnixFileMode ForOwner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode ForAll = ForOwner | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    [FactOnLinux]
    public async Task A_node_creates_only_private_files_and_corrects_its_older_ones()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, ["journal.checkpoint-interval=100ms"]);
        var node = cluster.Nodes[0];
        await cluster.CreateSpacesAsync("space/");
        Assert.True((await node.Client.SetAsync("space/a", "1")).IsSuccess);
        await node.KillAsync();

        var files = new DirectoryInfo(node.DataDirectory).GetFiles();
        Assert.Superset(
            new HashSet<string>(["node.json", "journal.db", "journal.db-wal", "checkpoint.db", "space-1.db"], StringComparer.Ordinal),
            files.Select(file => file.Name).ToHashSet(StringComparer.Ordinal));
        Assert.Empty(PublicFilesIn(node.DataDirectory));

        // Every release has created the token's files as private ones.
        var notes = Path.Combine(node.DataDirectory, "notes.txt");
        await File.WriteAllTextAsync(notes, "");
        foreach (var file in files.Where(file => file.Name != "bootstrap-secret").Select(file => file.FullName).Append(notes))
        {
            File.SetUnixFileMode(file, ForAll);
        }

        node.Start();
        await node.WaitUntilReadyAsync();
        await node.KillAsync();

        Assert.Equal(["notes.txt"], PublicFilesIn(node.DataDirectory));
    }

    private static string[] PublicFilesIn(string directory) =>
    [
        .. new DirectoryInfo(directory).GetFiles("*", SearchOption.AllDirectories)
            .Where(file => file.UnixFileMode != ForOwner)
            .Select(file => file.Name),
    ];
}
