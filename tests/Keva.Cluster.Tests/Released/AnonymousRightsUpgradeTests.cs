using System.Net;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Released;

/// <summary>A release that has tokens, but refuses all requests without one, runs in one cluster with the current build.</summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class AnonymousRightsUpgradeTests(ITestOutputHelper output)
{
    private const string Former = Releases.Release0_2;

    [FactIfCommit(Former)]
    public async Task Anonymous_rights_need_all_members_upgraded_and_a_downgraded_member_returns_401()
    {
        var former = await Releases.ProgramOfAsync(Former);
        await using var cluster = new ClusterUnderTest(output);
        var (node, last) = (cluster.Nodes[0], cluster.Nodes[2]);
        last.Program = former;
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        using var files = new TemporaryDirectory();
        var file = files.Sub("admin.token");
        string[] first =
            ["token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory, "--output", file];
        string[] give = ["token", "anonymous", "--allow", "read:*", "--token-file", file];

        AssertNames(last, await node.OperateAsync([.. first, "--anonymous", "read:*"]));
        var made = await node.OperateAsync(first);
        Assert.True(made.ExitCode == 0, made.Errors);
        AssertNames(last, await node.OperateAsync(give));
        await last.StopAsync();
        AssertNames(last, await node.OperateAsync(give));

        last.Program = null;
        last.Start();
        await last.WaitUntilReadyAsync();
        await Eventually.BecomesTrueAsync(
            async () =>
                (await node.OperateAsync(give)).ExitCode == 0, "all members know such rights", pause: Eventually.ProgramPollInterval);
        foreach (var each in cluster.Nodes)
        {
            await Eventually.BecomesTrueAsync(
                async () => (await each.Client.GetAsync("a")).Status == HttpStatusCode.NoContent,
                $"{each.Name} answers requests without a token");
        }

        await last.StopAsync();
        last.Program = former;
        last.Start();
        await last.WaitUntilReadyAsync();
        Assert.Equal(HttpStatusCode.Unauthorized, (await last.Client.GetAsync("a")).Status);
        Assert.Equal(HttpStatusCode.NoContent, (await node.Client.GetAsync("a")).Status);
        Assert.Equal("admin  admin\n", (await last.OperateAsync("token", "list", "--token-file", file)).Output);
    }

    private static void AssertNames(NodeUnderTest member, ProgramResult refused)
    {
        Assert.Equal(1, refused.ExitCode);
        var line = Assert.Single(refused.ErrorLines);
        Assert.Contains($"{member.Name} must run the present release, and answer", line, StringComparison.Ordinal);
    }
}
