using System.Globalization;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Backups;

/// <summary><c>keva restore --space</c>: a backup goes into a running cluster, space by space.</summary>
public sealed class SpaceRestoreTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Restoring_a_space_restores_only_its_keys_with_their_revisions_and_TTLs()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        string[] keys = ["cache/a", "cache/ключ", "cached", "other"];
        foreach (var key in keys)
        {
            Assert.True((await node.Client.SetAsync(key, $"value of {key}")).IsSuccess);
        }

        Assert.True((await node.Client.SetAsync("cache/bytes", [0xff, 0, 1])).IsSuccess);
        Assert.True((await node.Client.SendAsync(HttpMethod.Put, "/v1/storage/key/cache/ends?ttl=1h", [])).IsSuccess);
        Assert.True((await node.Client.SendAsync(HttpMethod.Put, "/v1/storage/key/cache/ended?ttl=1ms", [])).IsSuccess);
        var revision = (await node.Client.GetAsync("cache/a")).TaggedRevision;
        var file = await BackUpAsync(node);
        await EmptyAsync(node, "c");
        await AssertRefusedAsync(4, "keva space create cache/", "restore", file, "--space", "cache/", "--address", node.Url);
        await CreateSpaceAsync(node, "cache/");

        var restored = await RestoreAsync(node, file, "cache/");

        Assert.StartsWith("cache/ has 4 keys as they were at revision ", restored.Output, StringComparison.Ordinal);
        Assert.Equal(["cache/a", "cache/bytes", "cache/ends", "cache/ключ", "other"], await KeysAsync(node));
        Assert.Equal("value of cache/ключ", (await node.Client.GetAsync("cache/ключ")).Text);
        Assert.Equal(revision, (await node.Client.GetAsync("cache/a")).TaggedRevision);
        Assert.Equal([0xff, 0, 1], (await node.Client.GetAsync("cache/bytes")).Body);
        Assert.InRange(
            int.Parse((await node.Client.GetAsync("cache/ends")).Headers["Keva-Ttl"], CultureInfo.InvariantCulture), 3_300, 3_600);
    }

    [Fact]
    public async Task A_restore_with_a_wrong_backup_or_space_changes_nothing()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        Assert.True((await node.Client.SetAsync("cache/a", "old")).IsSuccess);
        Assert.True((await node.Client.SetAsync("cache/b", "old")).IsSuccess);
        var file = await BackUpAsync(node);
        await EmptyAsync(node, "c");
        await CreateSpaceAsync(node, "cache/");
        await CreateSpaceAsync(node, "users/");

        var cut = directory.Sub("cut.backup");
        await File.WriteAllBytesAsync(cut, (await File.ReadAllBytesAsync(file))[..^1]);
        await AssertRefusedAsync(1, "is not whole", "restore", cut, "--space", "cache/", "--address", node.Url);
        await AssertRefusedAsync(1, "has no keys that begin with 'users/'", "restore", file, "--space", "users/", "--address", node.Url);
        await AssertRefusedAsync(2, "--working-directory", "restore", file);
        Assert.Empty(await KeysAsync(node));

        Assert.True((await node.Client.SetAsync("cache/b", "new")).IsSuccess);
        await AssertRefusedAsync(1, "its key 'cache/b'", "restore", file, "--space", "cache/", "--address", node.Url);
        Assert.True((await node.Client.SetAsync("cache/b", "old")).IsSuccess);
        Assert.True((await node.Client.SetAsync("cache/c", "new")).IsSuccess);
        await AssertRefusedAsync(1, "its key 'cache/c'", "restore", file, "--space", "cache/", "--address", node.Url);
        Assert.Equal(["cache/b", "cache/c"], await KeysAsync(node));
    }

    [Fact]
    public async Task A_killed_restore_can_be_repeated()
    {
        const int count = 2_000;
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await BulkLoad.RunAsync([node.UserPort], connections: 20, count, new byte[10_000]);
        var file = await BackUpAsync(node);
        await EmptyAsync(node, "bulk/");
        await CreateSpaceAsync(node, "bulk/");

        await using (var killed = KevaProcess.Start(["restore", file, "--space", "bulk/", "--address", node.Url]))
        {
            await Eventually.BecomesTrueAsync(
                async () => (await node.SpacesAsync()).Any(space => space.TryGetProperty("restoring", out _)) || killed.HasExited,
                "the restore has begun");
            await killed.KillAsync();
        }

        // The restore may have been quick enough to end. In no case does a client see a part of the keys.
        var listed = await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys?limit=1000");
        Assert.True(!listed.IsSuccess || listed.Json.GetProperty("keys").GetArrayLength() == 1000, listed.Text);
        Assert.StartsWith($"bulk/ has {count} keys", (await RestoreAsync(node, file, "bulk/")).Output, StringComparison.Ordinal);

        // While a disk stalls, the space does not report its size.
        await Eventually.BecomesTrueAsync(
            async () => (await node.SpacesAsync())[0].TryGetProperty("keys", out var keys) && keys.GetInt32() == count,
            "the space has all keys");
    }

    private static async Task<ProgramResult> RestoreAsync(NodeUnderTest node, string file, string space)
    {
        var restored = await node.OperateAsync("restore", file, "--space", space);
        Assert.Equal((0, ""), (restored.ExitCode, restored.Errors));
        return restored;
    }

    private static async Task AssertRefusedAsync(int exitCode, string reason, params string[] command)
    {
        var refused = await KevaProcess.RunAsync(command);
        Assert.Equal(exitCode, refused.ExitCode);
        Assert.Contains(reason, Assert.Single(refused.ErrorLines), StringComparison.Ordinal);
    }

    private static async Task CreateSpaceAsync(NodeUnderTest node, string prefix)
    {
        var created = await node.Client.SendAsync(HttpMethod.Put, $"/v1/spaces/{prefix}");
        Assert.True(created.IsSuccess, created.Text);
    }

    private static async Task EmptyAsync(NodeUnderTest node, string prefix) =>
        Assert.True((await node.Client.SendAsync(HttpMethod.Delete, $"/v1/storage/keys?prefix={prefix}")).IsSuccess);

    private static async Task<string[]> KeysAsync(NodeUnderTest node) =>
        [.. (await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys?limit=1000")).Json
            .GetProperty("keys")
            .EnumerateArray()
            .Select(key => key.GetProperty("key").GetString()!)];

    private async Task<string> BackUpAsync(NodeUnderTest node)
    {
        var file = directory.Sub("all.backup");
        var backup = await node.OperateAsync("backup", file);
        Assert.True(backup.ExitCode == 0, backup.Errors);
        return file;
    }
}
