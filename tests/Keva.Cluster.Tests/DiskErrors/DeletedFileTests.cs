using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.DiskErrors;

/// <summary>Somebody deletes or moves the files of a running node. Only Unix allows that.</summary>
public sealed class DeletedFileTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task A_node_acknowledges_no_write_until_a_missing_journal_file_is_back()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        foreach (var name in new[] { "journal.db", "journal.db-wal" })
        {
            var (path, away) = (Path.Combine(node.DataDirectory, name), Path.Combine(cluster.DirectoryPath, name));
            File.Move(path, away);

            Assert.False((await node.Client.SetAsync("while away", name)).IsSuccess);
            await Eventually.BecomesTrueAsync(async () => (await node.WarningsAsync()).ContainsKey("disk_full"), "the node warns");

            File.Move(away, path);
            await Eventually.BecomesTrueAsync(async () => (await node.Client.SetAsync("back", name)).IsSuccess, "the node takes writes");
        }

        await node.KillAsync();
        node.Start();
        await node.WaitUntilReadyAsync();
        Assert.Equal("journal.db-wal", (await node.Client.GetAsync("back")).Text);
    }
}
