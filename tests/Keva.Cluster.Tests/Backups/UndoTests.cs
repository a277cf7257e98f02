using System.Net;
using Keva.Cluster.Tests.Etcd;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Backups;

/// <summary>Somebody deletes a prefix by mistake. The log names the keys, and a backup brings them back.</summary>
public sealed class UndoTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    private string Backup => directory.Sub("nightly.backup");

    private string AppToken => directory.Sub("app.token");

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_token_for_one_prefix_restores_that_prefix_on_any_layout_and_overwrites_nothing()
    {
        await using var cluster = await EtcdConnection.StartClusterAsync(output, size: 1);
        var node = cluster.Nodes[0];
        var keys = Enumerable.Range(0, 200).Select(number => $"a/{number}").Append("b/1");
        Assert.All(await Task.WhenAll(keys.Select(key => node.Client.SetAsync(key, "old"))), answer => Assert.True(answer.IsSuccess));
        await node.DoAsync("backup", Backup);
        Assert.True((await node.Client.SendAsync(HttpMethod.Delete, "/v1/storage/keys?prefix=b/")).IsSuccess);
        await node.WaitForLogAsync("1 key with the prefix 'b/' was deleted by somebody without a token");
        using var app = new EtcdConnection(node.EtcdAddress, ("token", await CreateTokensAsync(node)));

        await app.DeleteAsync("a/", "a0");
        await node.WaitForLogAsync("200 keys with the prefix 'a/' were deleted by app");
        Assert.True((await node.Client.SetAsync("a/7", "new")).IsSuccess);
        await node.SpreadAsync(parts: 2);
        await node.DoAsync(Restore("a/"));
        await node.WaitForEndOfMoveAsync();

        Assert.Equal("new", (await node.Client.GetAsync("a/7")).Text);
        Assert.True((await node.Client.SendAsync(HttpMethod.Delete, "/v1/storage/keys?prefix=a/1&atomic=false")).IsSuccess);
        await node.WaitForLogAsync("111 keys with the prefix 'a/1' were deleted by root");
        Assert.Equal("restored 111 keys; 89 existed", (await node.DoAsync(Restore("a/"))).Trim());
        Assert.Equal("old", (await node.Client.GetAsync("a/199")).Text);
        Assert.Contains("has no right", (await node.OperateAsync(Restore("b/"))).Errors, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NoContent, (await node.Client.GetAsync("b/1")).Status);
        Assert.Equal(1, (await node.OperateAsync(Restore("a/none"))).ExitCode);

        Assert.True((await node.Client.DeleteAsync("a/0")).IsSuccess);
        await File.WriteAllBytesAsync(Backup, (await File.ReadAllBytesAsync(Backup))[..^1]);
        Assert.Equal(1, (await node.OperateAsync(Restore("a/"))).ExitCode);
        Assert.Equal(HttpStatusCode.NoContent, (await node.Client.GetAsync("a/0")).Status);
    }

    [Theory]
    [InlineData("--prefix", "a/", "--spread")]
    [InlineData("--prefix", "", "--missing")]
    [InlineData("--prefix", "a/", "--missing", "--space", "a/")]
    [InlineData("--prefix", "a/", "--missing", "--without", "a/b/")]
    public async Task A_prefix_is_refused_instead_of_being_ignored(params string[] options)
    {
        var unused = FormattableString.Invariant($"http://127.0.0.1:{FreePorts.Next()}");

        Assert.Equal(2, (await KevaProcess.RunAsync(["restore", Backup, "--address", unused, .. options])).ExitCode);
    }

    private string[] Restore(string prefix) => ["restore", Backup, "--prefix", prefix, "--missing", "--token-file", AppToken];

    /// <summary>Gives the node's client the token "root". Returns the secret of the token "app".</summary>
    private async Task<string> CreateTokensAsync(NodeUnderTest node)
    {
        var root = directory.Sub("root.token");
        await node.DoAsync(
            "token", "create", "root", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory, "--output", root);
        await node.DoAsync("token", "create", "app", "--allow", "write:a/*", "--output", AppToken, "--token-file", root);
        node.Client.Token = (await File.ReadAllTextAsync(root)).Trim();
        return (await File.ReadAllTextAsync(AppToken)).Trim();
    }
}
