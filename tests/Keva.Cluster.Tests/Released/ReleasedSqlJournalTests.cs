using System.Text;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>A node of each release from 1.3.0 on had its log in the SQL journal, and was killed. Its last writes are only there.</summary>
public sealed class ReleasedSqlJournalTests(ITestOutputHelper output) : IDisposable
{
    private const string FileName = "sql-journal.tar.br";
    private const string KeysName = "keys.json";

    private static readonly string[] Settings = ["journal.plugin=sql", "journal.checkpoint-interval=1h"];

    private readonly TemporaryDirectory data = new();

    public static TheoryData<string> All => Releases.NamesWith(FileName);

    public void Dispose() => data.Dispose();

    [Theory]
    [MemberData(nameof(All))]
    public async Task A_node_opens_the_SQL_journal_of_a_release_with_all_acknowledged_writes(string release)
    {
        await DataArchive.UnpackAsync(await Releases.ArchiveAsync(release, FileName, CreateArchiveAsync), data.Path);
        var keys = JsonSerializer.Deserialize<ExpectedKey[]>(await File.ReadAllTextAsync(data.Sub(KeysName)))!;

        // The native program has no SQL journal.
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, Settings, data.Sub, program: KevaProcess.OrdinaryPath);
        var node = cluster.Nodes[0];

        await ExpectedKey.AssertAllAsync(node, keys, key => node.Client.GetAsync(key));
        Assert.True((await node.Client.SetAsync("new", "x")).Revision > keys.Max(key => key.Revision));
    }

    private async Task CreateArchiveAsync(string archive)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, Settings);
        var node = cluster.Nodes[0];
        var keys = new Dictionary<string, ExpectedKey>(StringComparer.Ordinal);
        for (var number = 0; number < 100; number++)
        {
            await WriteAsync(number, "in the checkpoint");
        }

        // A backup makes the node write a checkpoint.
        await node.DoAsync("backup", Path.Combine(cluster.DirectoryPath, ReleasedData.BackupName));
        for (var number = 50; number < 150; number++)
        {
            await WriteAsync(number, number < 60 ? null : "in the journal");
        }

        await node.KillAsync();
        var list = Path.Combine(cluster.DirectoryPath, KeysName);
        await File.WriteAllTextAsync(list, JsonSerializer.Serialize(keys.Values));
        await DataArchive.PackAsync(archive, cluster.Nodes, [list]);

        async Task WriteAsync(int number, string? text)
        {
            var key = FormattableString.Invariant($"k/{number}");
            var value = text is null ? null : Encoding.UTF8.GetBytes($"{key} {text}");
            var answer = value is null ? await node.Client.DeleteAsync(key) : await node.Client.SetAsync(key, value);
            Assert.True(answer.IsSuccess, answer.ToString());
            keys[key] = new ExpectedKey(key, value, answer.Revision);
        }
    }
}
