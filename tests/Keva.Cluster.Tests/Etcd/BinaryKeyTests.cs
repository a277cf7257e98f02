using System.Net;
using System.Text;
using Keva.Cluster.Tests.Harness;
using static Keva.Cluster.Tests.Etcd.EtcdConnection;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>Keys that are not UTF-8, as etcd's clients write them.</summary>
public sealed class BinaryKeyTests(ITestOutputHelper output)
{
    private const int Count = 20;

    [Fact]
    public async Task Binary_keys_survive_data_transfers_and_are_accessible_over_HTTP()
    {
        await using var cluster = await StartClusterAsync(output, size: 1);
        var node = cluster.Nodes[0];
        var backup = Path.Combine(cluster.DirectoryPath, "backup");
        var export = Path.Combine(cluster.DirectoryPath, "export");
        using var etcd = new EtcdConnection(node.EtcdAddress);
        await Task.WhenAll(Enumerable.Range(0, Count).Select(i => etcd.PutAsync($"bin/\u00ff{(char)(0x80 + i)}", $"{i}")));
        await node.DoAsync("backup", backup);

        await node.DoAsync("spread", "bin/", "--parts", "3", "--force", "--yes");
        await File.WriteAllTextAsync(export, await node.DoAsync("export"));
        await ReadAndDeleteAllAsync(node);
        await node.DoAsync("import", export);
        await ReadAndDeleteAllAsync(node);

        await node.StopAsync();
        Directory.Delete(node.DataDirectory, recursive: true);
        var restored = await BashCommand.RunAsync(
            $"keva restore backup --node-identity {node.Name} --working-directory '{node.DataDirectory}'",
            cluster.DirectoryPath,
            new Dictionary<string, string>());
        Assert.True(restored.ExitCode == 0, restored.Errors);
        node.Start();
        await cluster.WaitUntilReadyAsync();
        await ReadAndDeleteAllAsync(node);

        // The second key is the one under which the store keeps its tokens.
        Assert.Equal(HttpStatusCode.OK, await PostAsync(node, "/", """{"cmd":"set","key64":"gA==","val":"1"}"""));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(node, "/", """{"cmd":"set","key64":"/2s=","val":"1"}"""));
        Assert.Equal(
            HttpStatusCode.BadRequest,
            await PostAsync(node, "/v1/storage/txn", """{"if":[{"key64":"/2s=","exists":true}],"then":[{"cmd":"get","key":"a"}]}"""));
    }

    private static async Task<HttpStatusCode> PostAsync(NodeUnderTest node, string path, string body) =>
        (await node.Client.SendAsync(HttpMethod.Post, path, Encoding.UTF8.GetBytes(body))).Status;

    private static async Task ReadAndDeleteAllAsync(NodeUnderTest node)
    {
        for (var i = 0; i < Count; i++)
        {
            var path = $"/v1/storage/key/bin/%FF%{0x80 + i:X2}";
            Assert.Equal($"{i}", (await node.Client.SendAsync(HttpMethod.Get, path)).Text);
            Assert.True((await node.Client.SendAsync(HttpMethod.Delete, path)).IsSuccess);
        }
    }
}
