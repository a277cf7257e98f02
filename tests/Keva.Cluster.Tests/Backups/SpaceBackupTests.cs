using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Backups;

/// <summary>Backups and exports of a cluster in which no node has everything.</summary>
public sealed class SpaceBackupTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string[] Spaces = ["a/", "c/", "e/"];

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_backup_from_any_node_restores_all_keys_of_all_spaces()
    {
        string[] expected;
        string[] files;
        await using (var cluster = await ClusterUnderTest.StartAsync(output, size: 5))
        {
            foreach (var space in Spaces)
            {
                var created = await cluster.Nodes[0].Client.SendAsync(HttpMethod.Put, $"/v1/spaces/{space}");
                Assert.True(created.IsSuccess, created.Text);
            }

            expected = await FillAsync(cluster.Nodes);
            files = await Task.WhenAll(cluster.Nodes.Select(BackUpAsync));
        }

        await Task.WhenAll(files.Select(async file => Assert.Equal(expected, await RestoreAsync(file))));
    }

    [Fact]
    public async Task A_backup_download_fails_if_the_members_of_a_space_die_during_it()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4, settings: ElectionTimeouts.Quick);
        var created = await cluster.Nodes[0].Client.SendAsync(HttpMethod.Put, "/v1/spaces/a/");
        Assert.True(created.IsSuccess, created.Text);

        // More than the buffers between the node and its client hold.
        foreach (var i in Enumerable.Range(1, 20))
        {
            Assert.True((await cluster.Nodes[0].Client.SetAsync($"a/{i}", new byte[1_000_000])).IsSuccess);
        }

        var members = created.Json.GetProperty("members").EnumerateArray().Select(name => cluster[name.GetString()!]).ToArray();
        var node = Assert.Single(cluster.AllBut(members));
        using var http = new HttpClient();
        using var backup = await http.GetAsync(node.Url + "/v1/backup", HttpCompletionOption.ResponseHeadersRead);
        Assert.True(backup.IsSuccessStatusCode);
        await Task.WhenAll(members.Select(member => member.KillAsync()));

        await Assert.ThrowsAnyAsync<IOException>(async () => await (await backup.Content.ReadAsStreamAsync()).CopyToAsync(Stream.Null));
        await Eventually.BecomesTrueAsync(
            () => node.Log.Contains("the rest of the space 'a/' cannot be read", StringComparison.Ordinal), "the node's log says why");
    }

    private static int LengthOf(int valueOfKey) => valueOfKey % 4 == 0 ? 5 : 100_000;

    /// <summary>Writes keys before, in, between and behind the spaces. Some values are so large that a space has several chunks.</summary>
    private static async Task<string[]> FillAsync(NodeUnderTest[] nodes)
    {
        string[] prefixes = ["0", "a/", "b", "c/", "d", "e/", "f"];
        string[] keys = [.. prefixes.SelectMany(prefix => Enumerable.Range(1, 4), (prefix, number) => $"{prefix}{number}")];
        await Task.WhenAll(keys.Select(async (key, i) =>
        {
            var written = await nodes[i % nodes.Length].Client.SetAsync(key, new string('v', LengthOf(i)));
            Assert.True(written.IsSuccess, written.Text);
        }));
        return keys;
    }

    private async Task<string> BackUpAsync(NodeUnderTest node)
    {
        var backup = await node.Client.SendAsync(HttpMethod.Get, "/v1/backup");
        Assert.True(backup.IsSuccess, $"{node.Name}: {backup.Text}");
        var file = directory.Sub($"{node.Name}.backup");
        await File.WriteAllBytesAsync(file, backup.Body);
        return file;
    }

    /// <summary>Makes a cluster of one node from the backup. Returns all keys whose values have the right length.</summary>
    private async Task<string[]> RestoreAsync(string file)
    {
        await using var cluster = new ClusterUnderTest(output, size: 1);
        var node = cluster.Nodes[0];
        var restore = await KevaProcess.RunAsync("restore", file, "--working-directory", node.DataDirectory, "--node-identity", node.Name);
        Assert.True(restore.ExitCode == 0, restore.Errors);
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(Spaces, (await node.SpacesAsync()).Select(space => space.GetProperty("prefix").GetString()));

        var keys = (await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys")).Json.GetProperty("keys").EnumerateArray().ToArray();
        return [.. keys
            .Where((key, i) => key.GetProperty("size").GetInt32() == LengthOf(i))
            .Select(key => key.GetProperty("key").GetString()!)];
    }
}
