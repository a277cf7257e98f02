using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Backups;

/// <summary><c>keva backup</c> and <c>keva restore</c>: backs up a running cluster and creates a second cluster from the backup.</summary>
public sealed class BackupTests(ITestOutputHelper output) : IDisposable
{
    private const int Pairs = 20;
    private const int Steady = 1_500;

    private readonly TemporaryDirectory temporary = new();

    private string BackupFile => temporary.Sub("nightly.backup");

    public void Dispose() => temporary.Dispose();

    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public async Task A_backup_of_a_busy_follower_is_consistent_and_the_restored_cluster_rejects_old_revisions()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var follower = cluster.AllBut(await cluster.LeaderAsync())[0];
        var client = cluster.Nodes[0].Client;
        await FillAsync(client);
        var before = await ListAsync(client, "steady/");

        using var stop = new CancellationTokenSource();
        var acknowledged = new ConcurrentQueue<long>();
        var writers = Task.WhenAll(cluster.Nodes.Select((node, number) => WritePairsAsync(node.Client, number, acknowledged, stop.Token)));
        await Eventually.BecomesTrueAsync(() => acknowledged.Count > 100, "pairs are written");
        var atLeast = acknowledged.Max();
        var backup = await follower.OperateAsync("backup", BackupFile, "--format", "json");
        Assert.True(backup.ExitCode == 0, backup.Errors);
        await stop.CancelAsync();
        await writers;
        var revision = JsonDocument.Parse(backup.Output).RootElement.GetProperty("revision").GetInt64();
        Assert.InRange(revision, atLeast, acknowledged.Max());

        // A revision and a fencing token that clients got from the old cluster after the backup.
        var late = (await client.SetAsync("steady/0", "late")).Revision;
        var fence = await LockAsync(client);

        await using var restored = await RestoreAsync();
        foreach (var node in restored.Nodes)
        {
            Assert.Equal(before, await ListAsync(node.Client, "steady/"));
            await AssertPairsAreWholeAsync(node.Client);
            Assert.InRange(int.Parse((await node.Client.GetAsync("ends")).Headers["Keva-Ttl"], CultureInfo.InvariantCulture), 3_000, 3_600);
            Assert.Equal(HttpStatusCode.NoContent, (await node.Client.GetAsync("of a session")).Status);
        }

        var successor = restored.Nodes[1].Client;
        Assert.True(await LockAsync(successor) > fence);
        Assert.Equal(HttpStatusCode.Gone, (await successor.SendAsync(HttpMethod.Get, $"/v1/storage/watch?since={late}")).Status);
        Assert.True((await successor.SetAsync("steady/0", "anew")).Revision > late + 1_000_000_000);
        using var http = new HttpClient();
        foreach (var old in new[] { revision, late })
        {
            using var request = new HttpRequestMessage(HttpMethod.Put, restored.Nodes[2].Url + "/v1/storage/key/steady%2F0")
            {
                Content = new StringContent("lost"),
            };
            request.Headers.TryAddWithoutValidation("If-Match", $"\"{old}\"");
            using var answer = await http.SendAsync(request);
            Assert.Equal(HttpStatusCode.PreconditionFailed, answer.StatusCode);
        }
    }

    [FactOnLinux]
    public async Task A_killed_restore_keeps_the_node_from_starting_until_the_restore_is_repeated()
    {
        await using (var cluster = await ClusterUnderTest.StartAsync(output, size: 1))
        {
            await FillAsync(cluster.Nodes[0].Client);
            Assert.Equal(0, (await cluster.Nodes[0].OperateAsync("backup", BackupFile)).ExitCode);
        }

        var (pipe, directory) = (temporary.Sub("pipe"), temporary.Sub("work"));
        await BashCommand.RunAsync($"mkfifo '{pipe}'", temporary.Path, new Dictionary<string, string>());
        await using (var restore = KevaProcess.Start(["restore", pipe, "--working-directory", directory]))
        {
            await using var half = new FileStream(pipe, FileMode.Open, FileAccess.Write);
            await half.WriteAsync((await File.ReadAllBytesAsync(BackupFile)).AsMemory()[..^1000]);
            await half.FlushAsync();
            await Eventually.BecomesTrueAsync(() => File.Exists(Path.Combine(directory, "checkpoint.incoming.db")), "it writes");
            await restore.KillAsync();
        }

        var started = await KevaProcess.RunAsync(
            "start", "--working-directory", directory, "--keva-address", $"127.0.0.1:{FreePorts.Next()}",
            "--user-address", $"127.0.0.1:{FreePorts.Next()}");
        Assert.Equal(1, started.ExitCode);
        Assert.Contains("'keva restore' was broken off", started.Errors + started.Output, StringComparison.Ordinal);

        var again = await KevaProcess.RunAsync("restore", BackupFile, "--working-directory", directory);
        Assert.True(again.ExitCode == 0, again.Errors);
        var twice = await KevaProcess.RunAsync("restore", BackupFile, "--working-directory", directory);
        Assert.Equal(1, twice.ExitCode);
        Assert.Contains("is not empty", Assert.Single(twice.ErrorLines), StringComparison.Ordinal);
    }

    [FactOnLinux]
    public async Task Only_a_complete_backup_replaces_the_old_file_and_only_the_owner_can_read_it()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await File.WriteAllTextAsync(BackupFile, "older");
        await cluster.Nodes[0].StopAsync();
        Assert.Equal(1, (await cluster.Nodes[0].OperateAsync("backup", BackupFile)).ExitCode);
        Assert.Equal("older", await File.ReadAllTextAsync(BackupFile));
        Assert.Single(Directory.GetFileSystemEntries(temporary.Path));

        cluster.Nodes[0].Start();
        await cluster.WaitUntilReadyAsync();
        File.CreateSymbolicLink(temporary.Sub("latest"), BackupFile);
        var renewed = await cluster.Nodes[0].OperateAsync("backup", temporary.Sub("latest"));
        Assert.True(renewed.ExitCode == 0, renewed.Errors);
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(BackupFile) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        Assert.Equal(0, (await KevaProcess.RunAsync("backup", "check", BackupFile)).ExitCode);
        Assert.NotNull(new FileInfo(temporary.Sub("latest")).LinkTarget);

        var piped = await cluster.Nodes[0].OperateAsync("backup", "-");
        var check = await KevaProcess.RunAsync(["backup", "check", "-"], piped.OutputBytes);
        Assert.StartsWith("whole: revision ", check.Output, StringComparison.Ordinal);
        check = await KevaProcess.RunAsync(["backup", "check", "-"], piped.OutputBytes[..^1]);
        Assert.Equal(1, check.ExitCode);
        Assert.Contains("the standard input is not whole", Assert.Single(check.ErrorLines), StringComparison.Ordinal);
    }

    /// <summary>As docs/operations/OPERATIONS.md says: the first node from the backup, the others empty.</summary>
    private async Task<ClusterUnderTest> RestoreAsync()
    {
        var cluster = new ClusterUnderTest(output);
        var first = cluster.Nodes[0];
        var restore = await KevaProcess.RunAsync(
            "restore", BackupFile, "--working-directory", first.DataDirectory, "--node-identity", first.Name);
        Assert.True(restore.ExitCode == 0, restore.Errors);
        first.Start();
        await first.WaitUntilReadyAsync();
        foreach (var node in cluster.AllBut(first))
        {
            node.Seeds = [first.PeerAddress];
            node.Start();
        }

        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 3);
        await cluster.WaitUntilReadyAsync();
        return cluster;
    }

    private static async Task FillAsync(NodeClient client)
    {
        for (var i = 0; i < Steady; i += 100)
        {
            var steps = Enumerable.Range(i, 100).Select(number => $$"""{"cmd":"set","key":"steady/{{number}}","val":"value {{number}}"}""");
            Assert.True((await TransactAsync(client, steps)).IsSuccess);
        }

        Assert.True((await client.SetAsync("steady/7", "once more")).IsSuccess);
        Assert.True((await client.SetAsync("steady/bytes", [0xff, 0])).IsSuccess);
        Assert.True((await client.SendAsync(HttpMethod.Put, "/v1/storage/key/ends?ttl=1h", "x"u8.ToArray())).IsSuccess);
        var session = await BeginSessionAsync(client);
        Assert.True(
            (await client.SendAsync(HttpMethod.Put, $"/v1/storage/key/of%20a%20session?session={session}", "x"u8.ToArray())).IsSuccess);
    }

    /// <summary>Atomically sets two keys to the same value, or deletes both.</summary>
    private static async Task WritePairsAsync(NodeClient client, int writer, ConcurrentQueue<long> acknowledged, CancellationToken stop)
    {
        for (var round = 0; !stop.IsCancellationRequested; round++)
        {
            var pair = round % Pairs;
            string[] steps = round % 7 == 0
                ? [$$"""{"cmd":"delete","key":"pair/{{pair}}/a"}""", $$"""{"cmd":"delete","key":"pair/{{pair}}/b"}"""]
                : [
                    $$"""{"cmd":"set","key":"pair/{{pair}}/a","val":"{{writer}}.{{round}}"}""",
                    $$"""{"cmd":"set","key":"pair/{{pair}}/b","val":"{{writer}}.{{round}}"}""",
                ];
            var answer = await TransactAsync(client, steps);
            if (answer.IsSuccess)
            {
                acknowledged.Enqueue(answer.Revision);
            }
        }
    }

    private static async Task AssertPairsAreWholeAsync(NodeClient client)
    {
        var keys = (await ListAsync(client, "pair/"))
            .ToDictionary(key => key.Split(' ')[0], key => key[key.IndexOf(' ', StringComparison.Ordinal)..], StringComparer.Ordinal);
        Assert.NotEmpty(keys);
        for (var pair = 0; pair < Pairs; pair++)
        {
            // Both keys have the same revisions, version and value, or neither exists.
            Assert.Equal(keys.GetValueOrDefault($"pair/{pair}/a"), keys.GetValueOrDefault($"pair/{pair}/b"));
        }
    }

    /// <summary>All listed fields of the keys, one key per line.</summary>
    private static async Task<List<string>> ListAsync(NodeClient client, string prefix)
    {
        var keys = new List<string>();
        for (string? after = ""; after is not null;)
        {
            var page = (await client.SendAsync(HttpMethod.Get, $"/v1/storage/keys?values=true&prefix={prefix}&after={after}")).Json;
            keys.AddRange(page.GetProperty("keys").EnumerateArray().Select(key =>
                $"{key.GetProperty("key")} {key.GetProperty("revision")}/{key.GetProperty("created")}/{key.GetProperty("version")} "
                + $"{(key.TryGetProperty("val", out var text) ? text : key.GetProperty("val64"))}"));
            after = page.TryGetProperty("next", out var next) ? next.GetString() : null;
        }

        return keys;
    }

    private static Task<Answer> TransactAsync(NodeClient client, IEnumerable<string> steps) =>
        client.SendAsync(
            HttpMethod.Post, "/v1/storage/txn", Encoding.UTF8.GetBytes($$"""{"then":[{{string.Join(',', steps)}}]}"""), "application/json");

    private static async Task<string> BeginSessionAsync(NodeClient client) =>
        (await client.SendAsync(HttpMethod.Post, "/v1/sessions", """{"ttl":"1h"}"""u8.ToArray(), "application/json")).Json
            .GetProperty("id")
            .GetString()!;

    private static async Task<long> LockAsync(NodeClient client)
    {
        var body = Encoding.UTF8.GetBytes($$"""{"session":"{{await BeginSessionAsync(client)}}"}""");
        return (await client.SendAsync(HttpMethod.Post, "/v1/locks/deploy", body, "application/json")).Json.GetProperty("fence").GetInt64();
    }
}
