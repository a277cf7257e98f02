using System.Globalization;
using System.Text;
using Keva.Client;
using Keva.Cluster.Tests.Backups;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Transactions;
using Keva.Node.Backups.Files;

namespace Keva.Cluster.Tests.Released;

/// <summary>
/// A node of each release from 1.1.0 on has saved every kind of change, and was killed. The archive has its backup directory, and the
/// expected result: a backup that the running node gave after each step.
/// </summary>
public sealed class ReleasedChangesTests(ITestOutputHelper output) : IDisposable
{
    private const string FileName = "changes.tar.br";
    private const string Expected = "*.expected";

    // A deletion of this many keys is saved as one range, also if they are in two parts.
    private const int ManyKeys = 800;

    private readonly TemporaryDirectory backups = new();
    private readonly TemporaryDirectory scratch = new();

    public static TheoryData<string> All => Releases.NamesWith(FileName);

    public void Dispose()
    {
        backups.Dispose();
        scratch.Dispose();
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task The_change_files_of_a_release_give_each_moment_with_its_revisions_and_deadlines(string release)
    {
        await DataArchive.UnpackAsync(await Releases.ArchiveAsync(release, FileName, CreateArchiveAsync), backups.Path);
        var moments = new List<(long Revision, List<string> Records)>();
        foreach (var file in Directory.GetFiles(backups.Path, Expected).Order(StringComparer.Ordinal))
        {
            moments.Add(await ReadAsync(file));
            File.Delete(file);
        }

        // So all keys must come from the changes.
        Assert.Empty((await ReadAsync(Assert.Single(Directory.GetFiles(backups.Path, "*.backup")))).Records);
        foreach (var (revision, records) in moments)
        {
            Assert.Equal(records, await BuildAsync(revision.ToString(CultureInfo.InvariantCulture)));
        }

        Assert.Equal(moments[^1].Records, await BuildAsync("latest"));
    }

    private static async Task<(long Revision, List<string> Records)> ReadAsync(string file)
    {
        await using var stream = File.OpenRead(file);
        using var reader = new BackupReader(stream, file);
        var description = await reader.BeginAsync(CancellationToken.None);
        var lines = new List<string>();
        while (await reader.ReadAsync(CancellationToken.None) is { } records)
        {
            foreach (var record in records)
            {
                var numbers = string.Join(' ', record.CreateRevision, record.ModRevision, record.Version, record.EndsAt);
                lines.Add($"{Encoding.UTF8.GetString(record.Key)} {Convert.ToHexString(record.Value)} {numbers}");
            }
        }

        return (description.Revision, lines);
    }

    private static Func<Task>[] StepsOf(ClusterUnderTest cluster, KevaClient keva)
    {
        var node = cluster.Nodes[0];
        return
        [
            () => Task.WhenAll(keva.SetAsync("ключ", new byte[] { 0, 255 }), keva.SetAsync("empty", ""), FillAsync("a/"), FillAsync("b/")),
            () => Task.WhenAll(keva.DeleteAsync("b/1"), keva.DeletePrefixAsync("a/")),
            () => cluster.CreateSpacesAsync("space/"),
            () => keva.SetAsync("space/key", "value"),
            () => node.DoAsync("spread", "--parts", "2", "--force", "--yes"),
            () => keva.TransactAsync(ReleasedRounds.TransactionOf(client: 0)),
            () => keva.DeletePrefixAsync("b/"),
            () => node.DoAsync("space", "delete", "space/", "--yes"),
            async () =>
            {
                await keva.SetAsync("expired", "value", TimeSpan.FromSeconds(1));
                await keva.SetAsync("renewed", "value", TimeSpan.FromMinutes(1));
                Assert.True(await keva.TouchAsync("renewed", TimeSpan.FromMinutes(5)));
                await Eventually.BecomesTrueAsync(async () => await keva.GetAsync("expired") is null, "the key expires");
            },
        ];

        Task FillAsync(string prefix) =>
            Task.WhenAll(Enumerable.Range(0, ManyKeys).Select(number => keva.SetAsync($"{prefix}{number}", "value")));
    }

    private async Task<List<string>> BuildAsync(string until)
    {
        await ChangeSteps.BuildAsync(backups.Path, until, scratch.Sub("built"));
        return (await ReadAsync(scratch.Sub("built"))).Records;
    }

    private async Task CreateArchiveAsync(string archive)
    {
        using var saved = new TemporaryDirectory();
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, ChangeSteps.SettingsFor(saved.Path));
        var node = cluster.Nodes[0];
        await node.WaitUntilChangesAreSavedAsync();
        await using var keva = TransferLoad.Connect(cluster.Nodes);
        foreach (var (number, step) in StepsOf(cluster, keva).Index())
        {
            await step();
            await keva.IncrementAsync("steps");
            await node.DoAsync("backup", scratch.Sub($"{number:d2}.expected"));
            if (number == 1)
            {
                await Eventually.BecomesTrueAsync(
                    () => Directory.GetFiles(saved.Path, "*.changes").Length > 0, "the first file is finished", TimeSpan.FromMinutes(2));
            }
        }

        await node.WaitUntilEarlierWritesAreSavedAsync();
        await node.KillAsync();
        await DataArchive.PackAsync(archive, [], [.. Directory.GetFiles(saved.Path), .. Directory.GetFiles(scratch.Path, Expected)]);
    }
}
