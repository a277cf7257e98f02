using System.Text.Json;
using Keva.Cluster.Tests.CommandLine;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Http;

/// <summary>Runs the job queue of docs/HTTP.md. Only the address, the revisions and one time to live differ from the page.</summary>
public sealed class JobQueueRecipeTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task After_a_claim_expires_only_the_next_worker_can_finish_the_job()
    {
        var blocks = (await PageCodeBlock.ReadAllAsync("HTTP.md")).Where(block => block.Section == "A job queue");
        var steps = blocks.SelectMany(block => block.Commands).Select(command => command.Line).ToArray();
        Assert.Equal(5, steps.Length);
        var (add, list, claim, renew, finish) = (steps[0], steps[1], steps[2], steps[3], steps[4]);
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        var job = RevisionOf(await RunAsync(node, add));

        var stalled = RevisionOf(await RunAsync(node, claim.Replace("10m", "100ms", StringComparison.Ordinal), job));
        await Eventually.BecomesTrueAsync(async () => await CountKeysAsync(node, "queue/claims/") == 0, "the claim expires");

        Assert.Equal("resize 17.png", (await RunAsync(node, list)).GetProperty("keys")[0].GetProperty("val").GetString());
        var rivals = await Task.WhenAll(RunAsync(node, claim, job), RunAsync(node, claim, job));
        var next = RevisionOf(Assert.Single(rivals, HasSucceeded));
        Assert.False(HasSucceeded(await RunAsync(node, renew, job, stalled)));
        Assert.False(HasSucceeded(await RunAsync(node, finish, job, stalled)));
        Assert.True(HasSucceeded(await RunAsync(node, renew, job, next)));
        Assert.True(HasSucceeded(await RunAsync(node, finish, job, next)));
        Assert.False(HasSucceeded(await RunAsync(node, claim, job)), "a worker with an outdated list gets no finished job");
        Assert.Equal(0, await CountKeysAsync(node, "queue/"));
    }

    private static string RevisionOf(JsonElement answer) => answer.GetProperty("revision").GetRawText();

    private static bool HasSucceeded(JsonElement answer) => answer.GetProperty("succeeded").GetBoolean();

    private static async Task<int> CountKeysAsync(NodeUnderTest node, string prefix) =>
        (await node.Client.SendAsync(HttpMethod.Get, $"/v1/storage/keys?prefix={prefix}")).Json.GetProperty("keys").GetArrayLength();

    private static async Task<JsonElement> RunAsync(NodeUnderTest node, string step, string job = "", string claim = "")
    {
        var command = step
            .Replace("http://127.0.0.1:3800", node.Url, StringComparison.Ordinal)
            .Replace(":22}", $": {job}}}", StringComparison.Ordinal)
            .Replace(":23}", $": {claim}}}", StringComparison.Ordinal);
        var result = await BashCommand.RunAsync(command, node.DataDirectory, new Dictionary<string, string> { ["no_proxy"] = "*" });
        Assert.True(result.ExitCode == 0, result.Errors);
        return JsonElement.Parse(result.Output);
    }
}
