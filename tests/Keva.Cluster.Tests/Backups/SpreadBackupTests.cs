using System.Net;
using System.Text;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Node.Backups.Files;

namespace Keva.Cluster.Tests.Backups;

/// <summary>The bad days of a cluster whose keys are spread.</summary>
public sealed class SpreadBackupTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_backup_taken_during_a_move_restores_each_key_once_with_its_revisions_and_deadline()
    {
        var file = directory.Sub("moving.backup");
        List<string> expected;
        await using (var old = await ClusterUnderTest.StartAsync(output, size: 1))
        {
            var node = old.Nodes[0];
            await old.CreateSpacesAsync("shop/");
            await node.WriteToAllAsync(["shop/"]);
            await BulkLoad.RunAsync([node.UserPort], connections: 8, count: 10_000, "value"u8.ToArray());
            var draft = await node.Client.SendAsync(HttpMethod.Put, NodeClient.PathOf("draft") + "?ttl=1h", "x"u8.ToArray());
            Assert.True(draft.IsSuccess);
            expected = await RecordsOfAsync(await DownloadAsync(node));
            await node.SpreadAsync(parts: 2);
            do
            {
                await File.WriteAllBytesAsync(file, await DownloadAsync(node));
                Assert.Equal(expected, await RecordsOfAsync(await File.ReadAllBytesAsync(file)));
            }
            while (await node.IsMovingAsync());
        }

        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 3);
        await cluster.Nodes[0].DoAsync("restore", file, "--spread");

        Assert.Equal(expected, await RecordsOfAsync(await DownloadAsync(cluster.Nodes[1])));
        var groups = await cluster.Nodes[0].SpacesAsync();
        Assert.Contains("shop/", groups.Select(NameOf), StringComparer.Ordinal);
        Assert.Single(groups, group => NameOf(group).StartsWith("part:", StringComparison.Ordinal));
        Assert.Equal("x", (await cluster.Nodes[2].Client.GetAsync("shop/probe")).Text);
        Assert.InRange((await cluster.Nodes[2].Client.SetAsync("draft", "new")).Revision, 1_000_000_000_000, long.MaxValue);
        var again = await cluster.Nodes[0].OperateAsync("restore", file, "--spread");
        Assert.Contains("The cluster has keys", again.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_emptied_space_does_not_block_the_restore_of_an_overlapping_space()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings: ["store.empty-group-lifetime=1h"]);
        var (node, file) = (cluster.Nodes[0], directory.Sub("shop.backup"));
        await cluster.CreateSpacesAsync("shop/");
        await node.WriteToAllAsync(["shop/"]);
        await node.DoAsync("backup", file);
        await node.DoAsync("space", "delete", "shop/", "--yes");
        await node.DoAsync("space", "create", "shop/carts/");
        await node.DoAsync("unspread", "shop/carts/", "--yes");

        await node.DoAsync("restore", file, "--spread");

        Assert.Equal("x", (await node.Client.GetAsync("shop/probe")).Text);
    }

    [Fact]
    public async Task A_lost_part_can_be_restored_from_a_backup_or_rebuilt_empty()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4);
        var (node, whole, partial) = (cluster.Nodes[0], directory.Sub("whole.backup"), directory.Sub("partial.backup"));
        await BulkLoad.RunAsync([node.UserPort], connections: 8, count: 100, "value"u8.ToArray());
        await node.SpreadAsync(parts: 8);
        await node.WaitForEndOfMoveAsync();
        await node.WaitForWholeSpacesAsync();

        // The backup makes the node's replicas catch up.
        await File.WriteAllBytesAsync(whole, await DownloadAsync(node));
        var expected = await RecordsOfAsync(await File.ReadAllBytesAsync(whole));
        Assert.Equal(100, expected.Count);
        var lost = (await node.SpacesAsync())
            .Where(part => !ReportedAdvice.TextsOf(part, "members").Contains(node.Name, StringComparer.Ordinal))
            .Select(NameOf).ToArray();
        Assert.InRange(lost.Length, 2, 3);
        await Task.WhenAll(cluster.Nodes.Select(one => one.KillAsync()));

        var made = await KevaProcess.RunAsync("backup", partial, "--working-directory", node.DataDirectory);
        Assert.Contains($"'{lost[0]}'", made.Errors, StringComparison.Ordinal);
        var refused = await KevaProcess.RunAsync("restore", partial, "--working-directory", directory.Sub("restored"));
        Assert.Contains("nothing was restored", refused.Errors, StringComparison.Ordinal);
        var combined = directory.Sub("combined.backup");
        Assert.Equal(0, (await KevaProcess.RunAsync("backup", "build", partial, whole, "--output", combined)).ExitCode);
        Assert.Equal(expected, await RecordsOfAsync(await File.ReadAllBytesAsync(combined)));
        Assert.Equal(0, (await KevaProcess.RunAsync("cluster", "recover", "--working-directory", node.DataDirectory, "--yes")).ExitCode);
        node.Start();
        await node.WaitUntilReadyAsync();
        Assert.Contains("--empty", (await node.OperateAsync("space", "rebuild", "--yes")).Errors, StringComparison.Ordinal);
        await node.DoAsync("space", "rebuild", lost[0], "--empty", "--yes");
        foreach (var part in lost[1..])
        {
            await node.DoAsync("restore", whole, "--space", part);
        }

        var present = await RecordsOfAsync(await DownloadAsync(node));
        var survived = await RecordsOfAsync(await File.ReadAllBytesAsync(partial));
        Assert.Empty(present.Except(expected, StringComparer.Ordinal));
        Assert.Empty(survived.Except(present, StringComparer.Ordinal));
        Assert.InRange(present.Count, survived.Count + 1, expected.Count - 1);
        var gone = expected.Except(present, StringComparer.Ordinal).First().Split(' ')[0];
        Assert.Equal(HttpStatusCode.NoContent, (await node.Client.GetAsync(gone)).Status);
        Assert.InRange((await node.Client.SetAsync(gone, "new")).Revision, 1_000_000_000_000, long.MaxValue);
    }

    private static string NameOf(JsonElement group) => group.GetProperty("prefix").GetString()!;

    /// <summary>Retries, because a new part may not have a leader yet.</summary>
    private static async Task<byte[]> DownloadAsync(NodeUnderTest node) => (await Eventually.ResultOfAsync(
        async () => await node.Client.SendAsync(HttpMethod.Get, "/v1/backup") is { IsSuccess: true } answer ? answer : null,
        $"{node.Name} sends a backup")).Body;

    private static async Task<List<string>> RecordsOfAsync(byte[] backup)
    {
        using var reader = new BackupReader(new MemoryStream(backup), "the backup");
        await reader.BeginAsync(default);
        var lines = new List<string>();
        while (await reader.ReadAsync(default) is { } records)
        {
            foreach (var record in records)
            {
                var (key, value) = (Encoding.UTF8.GetString(record.Key), Encoding.UTF8.GetString(record.Value));
                lines.Add(FormattableString.Invariant(
                    $"{key} {value} {record.CreateRevision} {record.ModRevision} {record.Version} {record.EndsAt}"));
            }
        }

        return lines;
    }
}
