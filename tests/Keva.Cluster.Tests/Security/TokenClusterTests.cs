using System.Net;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Security;

/// <summary>Tokens apply to the whole cluster, not to one node.</summary>
[Trait(Tier.Name, Tier.Timed)]
public sealed class TokenClusterTests(ITestOutputHelper output)
{
    private static readonly TimeSpan RevocationLimit = TimeLimit.OfSeconds(2);

    [Fact]
    public async Task After_the_first_token_all_nodes_require_tokens_including_new_and_restarted_nodes()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        using var files = new TemporaryDirectory();
        Assert.True((await cluster.Nodes[0].Client.SetAsync("before", "1")).IsSuccess);
        var admin = await CreateAsync(
            cluster.Nodes[0], "admin", "--allow", "admin", "--bootstrap", "--working-directory", cluster.Nodes[0].DataDirectory);
        var file = files.Sub("admin");
        await File.WriteAllTextAsync(file, admin + "\r\n");
        var reader = await CreateAsync(cluster.Nodes[1], "reader", "--allow", "read:*", "--token-file", file);

        foreach (var node in cluster.Nodes)
        {
            await Eventually.BecomesTrueAsync(
                async () => (await node.Client.GetAsync("before")).Status == HttpStatusCode.Unauthorized, $"{node.Name} asks");
            node.Client.Token = reader;
            await Eventually.BecomesTrueAsync(
                async () => (await node.Client.GetAsync("before")).Text == "1", $"{node.Name} knows the reader");
            Assert.Equal(HttpStatusCode.Forbidden, (await node.Client.SetAsync("before", "2")).Status);
        }

        // A new node does not know the tokens at first. It serves no data until it has learned them.
        var late = cluster.Add("late", cluster.Nodes[2]);
        late.Start();
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var answer = await late.Client.SetAsync("by/stranger", "1");
                Assert.False(answer.IsSuccess);
                return answer.Status == HttpStatusCode.Unauthorized;
            },
            "the new node asks");

        Assert.Equal(0, (await cluster.Nodes[2].OperateAsync("token", "revoke", "reader", "--token-file", file)).ExitCode);
        foreach (var node in cluster.Nodes.Where(node => node != late))
        {
            await Eventually.BecomesTrueAsync(
                async () => (await node.Client.GetAsync("before")).Status == HttpStatusCode.Unauthorized,
                $"{node.Name} refuses the reader",
                RevocationLimit);
        }

        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        var alone = cluster.Nodes[1];
        alone.Start();
        alone.Client.Token = null;
        await Eventually.BecomesTrueAsync(
            async () => (await alone.Client.SendAsync(HttpMethod.Get, "/health/live")).IsSuccess, "it answers");
        Assert.Equal(HttpStatusCode.Unauthorized, (await alone.Client.GetStaleAsync("before")).Status);
        Assert.Equal(HttpStatusCode.Unauthorized, (await alone.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Status);
    }

    private static async Task<string> CreateAsync(NodeUnderTest node, string name, params string[] options)
    {
        var made = await node.OperateAsync(["token", "create", name, .. options]);
        Assert.True(made.ExitCode == 0, string.Join('\n', made.ErrorLines));
        return made.Output.Trim();
    }
}
