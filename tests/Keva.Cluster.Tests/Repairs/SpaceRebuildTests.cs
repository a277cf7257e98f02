using System.Net;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Verification;

namespace Keva.Cluster.Tests.Repairs;

/// <summary>Two of the three nodes of a space die, while the rest of the cluster goes on.</summary>
public sealed class SpaceRebuildTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("null")]
    [InlineData("false")]
    public async Task A_transient_report_of_a_lost_quorum_triggers_no_rebuild(string hasQuorum)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await cluster.Nodes[0].DoAsync("space", "create", "a/");
        await cluster.Nodes[0].WriteToAllAsync(["a/"]);
        var lies = 0;
        await using var proxy = new TamperingProxy(cluster.Nodes[0], async (request, forward) =>
        {
            var answer = await forward();
            var lie = answer.Text.Replace("\"has_quorum\":true", $"\"has_quorum\":{hasQuorum}", StringComparison.Ordinal);
            return request.Path == "/v1/spaces" && lie != answer.Text && Interlocked.Increment(ref lies) == 1
                ? answer with { Body = Encoding.UTF8.GetBytes(lie) }
                : answer;
        });

        var result = await KevaProcess.RunAsync("space", "rebuild", "--yes", "--address", proxy.Url);

        Assert.Equal((0, "", "no space needs a rebuild"), (result.ExitCode, result.Errors, result.Output.Trim()));
        Assert.Equal(2, lies);
    }

    [Fact]
    public async Task A_rebuild_requires_removing_the_lost_nodes_and_prevents_them_from_serving_old_values()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, settings: ElectionTimeouts.Quick);
        var (survivor, lost, other) = await BreakAsync(cluster);
        var before = (await survivor.Client.SendAsync(HttpMethod.Get, "/v1/storage/key/a/1?consistency=stale")).TaggedRevision;

        await RefuseAsync(other, 1, "may have keys", "space", "delete", "a/");
        await RefuseAsync(other, 1, "'a/'", "cluster", "down", lost[0].Name, "--yes");
        await RefuseAsync(other, 5, lost[0].Name, "space", "rebuild", "a/", "--yes");
        Assert.Contains("spaces at stake: a/", await other.DoAsync("cluster", "down-unreachable", "--force"), StringComparison.Ordinal);
        var shown = await RefuseAsync(other, 2, "--yes", "space", "rebuild");
        Assert.Contains($"{survivor.Name}: last term", shown, StringComparison.Ordinal);
        Assert.False((await other.Client.GetAsync("a/1")).IsSuccess);

        await other.DoAsync("space", "rebuild", "--yes");

        var kept = await other.Client.GetAsync("a/1");
        Assert.Equal(("old", before), (kept.Text, kept.TaggedRevision));
        Assert.InRange((await other.Client.SetAsync("a/1", "new")).Revision, before + 1_000_000, long.MaxValue);

        // Together, the two former members are a majority of the old group.
        foreach (var node in lost)
        {
            node.Seeds = [other.PeerAddress];
            node.Start();
        }

        foreach (var node in lost)
        {
            var read = await Eventually.ResultOfAsync(() => TryReadAsync(node), $"{node.Name} serves the space", SpaceSteps.MaxWait);
            Assert.Equal("new", read.Text);
        }

        await other.WaitForWholeSpacesAsync();
    }

    [Fact]
    public async Task Lists_and_backups_can_skip_a_lost_space_whose_keys_return_503_until_restored()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, settings: ElectionTimeouts.Quick);
        var (whole, partial) = (directory.Sub("whole.backup"), directory.Sub("partial.backup"));
        var (_, _, other) = await BreakAsync(cluster, whole);

        await RefuseAsync(other, null, "--skip-unavailable", "backup", partial);
        var report = await RefuseAsync(other, 0, "'a/'", "backup", partial, "--skip-unavailable");
        Assert.Contains("ONLY 0 of 1", report, StringComparison.Ordinal);
        Assert.Contains("outside-probe", await RefuseAsync(other, 0, "'a/'", "kv", "list", "--skip-unavailable"), StringComparison.Ordinal);

        await using (var restored = new ClusterUnderTest(output, size: 1))
        {
            var node = restored.Nodes[0];
            var made = await KevaProcess.RunAsync(
                "restore", partial, "--working-directory", node.DataDirectory, "--node-identity", node.Name);
            Assert.Contains("--space a/", made.Errors, StringComparison.Ordinal);
            node.Start();
            await node.WaitUntilReadyAsync();
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await node.Client.GetAsync("a/1")).Status);
            await node.DoAsync("restore", whole, "--space", "a/");
            Assert.Equal("old", (await node.Client.GetAsync("a/1")).Text);
        }

        await other.DoAsync("cluster", "down-unreachable", "--force");
        await other.DoAsync("restore", whole, "--space", "a/", "--yes");
        Assert.Equal("old", (await other.Client.GetAsync("a/1")).Text);
        await other.WaitForWholeSpacesAsync();
    }

    private static async Task<Answer?> TryReadAsync(NodeUnderTest node)
    {
        try
        {
            return await node.Client.GetAsync("a/1") is { IsSuccess: true } answer ? answer : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    /// <summary>Runs a command that must complain, and returns its standard output.</summary>
    private static async Task<string> RefuseAsync(NodeUnderTest node, int? exitCode, string complaint, params string[] command)
    {
        var result = await node.OperateAsync(command);
        Assert.True(exitCode is null ? result.ExitCode != 0 : result.ExitCode == exitCode, $"{result.ExitCode}: {result.Errors}");
        Assert.Contains(complaint, result.Errors, StringComparison.Ordinal);
        return result.Output;
    }

    private static async Task<(NodeUnderTest Survivor, NodeUnderTest[] Lost, NodeUnderTest Other)> BreakAsync(
        ClusterUnderTest cluster, string? backup = null)
    {
        await cluster.CreateSpacesAsync("a/");
        var members = await cluster.ReplicasOfAsync("a/");
        var other = cluster.AllBut(members)[0];
        await Eventually.BecomesTrueAsync(async () => (await members[0].Client.SetAsync("a/1", "old")).IsSuccess, "the space serves");
        Assert.True((await members[0].Client.GetAsync("a/1")).IsSuccess);
        if (backup is not null)
        {
            await other.DoAsync("backup", backup);
        }

        await other.KillAndDetectAsync(members[1..]);
        await Eventually.BecomesTrueAsync(
            async () => (await other.HealthAsync()).GetProperty("spaces").GetProperty("without_quorum").GetInt32() == 1,
            "the space has no quorum");
        return (members[0], members[1..], other);
    }
}
