using Keva.Client;
using Keva.Cluster.Tests.Backups;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>
/// A node of each release from 1.2.0 on has kept versions with authors, and was killed. The first versions are in its checkpoint, and the
/// last ones only in its journal. The archive also has the node's backup directory, a backup of the first versions, and the tokens.
/// </summary>
public sealed class ReleasedVersionsTests(ITestOutputHelper output) : IDisposable
{
    private const string FileName = "versions.tar.br";
    private const string EarlyBackup = "early";
    private const string Prefix = "settings/";

    // Newest first. The backup has the last three.
    private static readonly string[] History =
    [
        "deploy Deleted settings/price ",
        "deploy Set settings/mail 25",
        "deploy Set settings/price 12",
        "admin Set settings/price 10",
        "admin Set settings/mail 587",
    ];

    private readonly TemporaryDirectory data = new();
    private readonly TemporaryDirectory scratch = new();

    public static TheoryData<string> All => Releases.NamesWith(FileName);

    public void Dispose()
    {
        data.Dispose();
        scratch.Dispose();
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task The_versions_of_a_release_keep_their_authors_in_its_directory_its_backup_and_its_changes(string release)
    {
        await DataArchive.UnpackAsync(await Releases.ArchiveAsync(release, FileName, CreateArchiveAsync), data.Path);
        await ChangeSteps.BuildAsync(data.Path, "latest", scratch.Sub("built"));

        await AssertHasAsync(data.Sub("host1"), History, formerPrice: "12");
        await AssertHasAsync(await RestoreAsync(scratch.Sub("built")), History, formerPrice: "12");
        await AssertHasAsync(await RestoreAsync(data.Sub(EarlyBackup)), History[2..], formerPrice: "10");
    }

    private static KevaClient Connect(NodeUnderTest node, string tokenFile) =>
        new(new KevaClientOptions { Addresses = node.Url, TokenFile = tokenFile });

    private static async Task<string> RestoreAsync(string backup)
    {
        var directory = backup + "-restored";
        var restore = await KevaProcess.RunAsync("restore", backup, "--working-directory", directory, "--node-identity", "host1");
        Assert.True(restore.ExitCode == 0, restore.Errors);
        return directory;
    }

    private async Task AssertHasAsync(string directory, string[] history, string formerPrice)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, directoryOf: _ => directory);
        await using var keva = Connect(cluster.Nodes[0], data.Sub("admin.token"));

        var versions = await keva.GetPrefixHistoryAsync(Prefix).ToListAsync();
        Assert.Equal(history, versions.Select(version => $"{version.Author} {version.Kind} {version.Key} {version.Text}"));
        Assert.All(versions, version => Assert.NotNull(version.Time));
        var rule = Assert.Single(await keva.Operations.GetVersionRulesAsync());
        Assert.Equal((Prefix, 7, history.Length), (rule.Prefix, rule.Count, rule.Versions));

        Assert.NotNull(await keva.TryRevertAsync("settings/price"));
        Assert.Equal(formerPrice, (await keva.GetAsync("settings/price"))?.Text);
        await cluster.Nodes[0].DoAsync("top", "--once", "--token-file", data.Sub("observer.token"));
    }

    private async Task CreateArchiveAsync(string archive)
    {
        using var saved = new TemporaryDirectory();
        await using var cluster = await ClusterUnderTest.StartAsync(
            output, size: 1, [.. ChangeSteps.SettingsFor(saved.Path), "journal.checkpoint-interval=1h"]);
        var node = cluster.Nodes[0];
        await node.WaitUntilChangesAreSavedAsync();
        var token = saved.WriteFile("admin.token", await node.DoAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory));
        await using var admin = Connect(node, token);
        saved.WriteFile("observer.token", await admin.Operations.CreateTokenAsync("observer", ["observe"]));
        await using var deploy = Connect(node, scratch.WriteFile("token", await admin.Operations.CreateTokenAsync("deploy", ["write:*"])));

        await admin.Operations.KeepVersionsAsync(Prefix, count: 7);
        await admin.SetAsync("settings/mail", "587");
        await admin.SetAsync("settings/price", "10");
        await deploy.IncrementAsync("settings/price", 2);

        // A backup makes the node write a checkpoint.
        await node.DoAsync("backup", saved.Sub(EarlyBackup), "--token-file", token);
        await deploy.SetAsync("settings/mail", "25");
        await deploy.DeleteAsync("settings/price");

        await ChangeSteps.WaitForRevisionAsync(saved.Path, await admin.SetAsync("last", "value"));
        await node.KillAsync();
        await DataArchive.PackAsync(archive, cluster.Nodes, Directory.GetFiles(saved.Path));
    }
}
