using System.Net;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Security;

public sealed class TokensAfterRestartTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Anonymous_rights_survive_a_recovery_or_a_restore()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        using var files = new TemporaryDirectory();
        var (token, backup) = (files.Sub("admin.token"), files.Sub("whole.backup"));
        Assert.True((await node.Client.SetAsync("a", "1")).IsSuccess);
        await SucceedsAsync(node.OperateAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory,
            "--anonymous", "read:*", "--output", token));
        await SucceedsAsync(node.OperateAsync("backup", backup, "--token-file", token));

        await node.StopAsync();
        await SucceedsAsync(KevaProcess.RunAsync("cluster", "recover", "--working-directory", node.DataDirectory, "--yes"));
        await OnlyReadsAsync();

        await node.StopAsync();
        node.Wipe();
        await SucceedsAsync(KevaProcess.RunAsync(
            "restore", backup, "--working-directory", node.DataDirectory, "--node-identity", node.Name));
        await OnlyReadsAsync();

        async Task OnlyReadsAsync()
        {
            node.Start();
            await node.WaitUntilReadyAsync();
            Assert.Equal("1", (await node.Client.GetAsync("a")).Text);
            Assert.Equal(HttpStatusCode.Unauthorized, (await node.Client.SetAsync("a", "2")).Status);
            await SucceedsAsync(node.OperateAsync("kv", "set", "b", "1", "--token-file", token));
        }
    }

    [Fact]
    public async Task A_restarting_node_never_returns_401_while_anonymous_requests_have_rights()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var node = cluster.Nodes[0];
        Assert.True((await node.Client.SetAsync("a", "1")).IsSuccess);
        await SucceedsAsync(node.OperateAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap",
            "--working-directory", node.DataDirectory, "--anonymous", "write:*"));
        await node.StopAsync();

        var statuses = new HashSet<HttpStatusCode>();
        node.Start();
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                foreach (var path in new[] { "/v1/cluster", "/v1/storage/key/a?consistency=stale", "/v1/storage/key/a" })
                {
                    statuses.Add((await node.Client.SendAsync(HttpMethod.Get, path)).Status);
                }

                return await node.Client.IsReadyAsync();
            },
            "the node serves again");

        Assert.All(statuses, status => Assert.True(status is HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable, $"{status}"));
    }

    private static async Task SucceedsAsync(Task<ProgramResult> run)
    {
        var result = await run;
        Assert.True(result.ExitCode == 0, result.Errors);
    }

    [Fact]
    public async Task A_node_restarted_without_a_quorum_accepts_its_stored_tokens_for_status_and_stale_reads()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var node = cluster.Nodes[0];
        var made = await node.OperateAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory);
        Assert.Equal(0, made.ExitCode);
        node.Client.Token = made.Output.Trim();
        await Eventually.BecomesTrueAsync(
            async () => (await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text
                .Contains("\nkeva_disk_checkpoint_lag_entries 0\n", StringComparison.Ordinal),
            "the token is in the checkpoint");
        await Task.WhenAll(cluster.Nodes.Select(each => each.StopAsync()));

        node.Start();
        node.Client.Token = made.Output.Trim();

        foreach (var path in new[] { "/v1/cluster", "/metrics", "/v1/warnings", "/v1/storage/key/a?consistency=stale" })
        {
            await Eventually.BecomesTrueAsync(
                async () =>
                {
                    var answer = await node.Client.SendAsync(HttpMethod.Get, path);
                    Assert.NotEqual(HttpStatusCode.Unauthorized, answer.Status);
                    return answer.IsSuccess;
                },
                $"{path} is served");
        }
    }
}
