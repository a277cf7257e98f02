using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Harness.Browser;

namespace Keva.Cluster.Tests.Http;

/// <summary>A standard <c>EventSource</c> in a real browser. The test has its own cluster, because it restarts the nodes.</summary>
public sealed class EventSourceTests(ITestOutputHelper output)
{
    private readonly List<string> written = [];

    [FactIfProgram(BrowserPage.Program)]
    public async Task An_EventSource_gets_every_change_once_through_restarts_of_its_node_and_of_all_nodes()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        await cluster.CreateSpacesAsync("app/a/");
        var leader = await cluster.LeaderAsync();
        var own = cluster.AllBut(leader)[0];
        await using var page = await BrowserPage.StartAsync(width: 800, height: 600, isPhone: false);
        await page.GoToAsync(own.Url + "/health/live");
        await page.EvaluateAsync("window.members = new EventSource('/v1/cluster/events'); null");
        await WatchAsync(page, "seen", "prefix=app/");
        await WriteAsync(leader, "before");
        await SeesAsync(page, "seen", written);

        await own.StopAsync();
        await WriteAsync(leader, "one-down");
        own.Start();
        await SeesAsync(page, "seen", written);

        // Without the other nodes, the page's node can only refuse the watch. The browser reports that answer as an opened stream.
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        await page.EvaluateAsync("opened = 0");
        own.Start();
        await page.WaitForAsync("opened > 0 || sources.seen.readyState === EventSource.CLOSED", "the starting node has answered");
        Array.ForEach(cluster.AllBut(own), node => node.Start());
        await cluster.WaitUntilReadyAsync();
        await WriteAsync(leader, "all-back");
        await SeesAsync(page, "seen", written);
        await page.WaitForAsync("members.readyState === EventSource.OPEN", "the cluster's events go on");

        // The first event lies within a transaction of two Raft groups, which the restarted node has read from its disk again.
        var firstId = (await page.EvaluateAsync("changes.seen[0].id")).GetString();
        await WatchAsync(page, "resumed", $"prefix=app/&since={firstId}");
        await SeesAsync(page, "resumed", [.. written.Skip(1)]);
    }

    private static async Task WatchAsync(BrowserPage page, string name, string query)
    {
        await page.EvaluateAsync(
            $$"""
            window.sources ??= {};
            window.changes ??= {};
            window.opened = 0;
            changes.{{name}} = [];
            sources.{{name}} = new EventSource('/v1/storage/watch?{{query}}');
            sources.{{name}}.addEventListener('open', () => opened++);
            sources.{{name}}.addEventListener('set', set => changes.{{name}}.push({ key: JSON.parse(set.data).key, id: set.lastEventId }));
            null
            """);
        await page.WaitForAsync("opened > 0", "the watch has begun");
    }

    private static async Task SeesAsync(BrowserPage page, string name, List<string> keys)
    {
        await page.WaitForAsync(
            $"changes.{name}.some(change => change.key === '{keys[^1]}') || sources.{name}.readyState === EventSource.CLOSED",
            "the page has the last change");
        var seen = await page.EvaluateAsync($"changes.{name}.map(change => change.key).join(' ')");
        Assert.Equal(string.Join(' ', keys), seen.GetString());
    }

    /// <summary>Writes keys of the main group and of the space in one transaction. A watch reports the main group's keys first.</summary>
    private async Task WriteAsync(NodeUnderTest node, string name)
    {
        string[] keys = [$"app/main/{name}-1", $"app/main/{name}-2", $"app/a/{name}"];
        var commands = string.Join(',', keys.Select(key => $$"""{"cmd":"set","key":"{{key}}","val":"v"}"""));
        var body = Encoding.UTF8.GetBytes($$"""{"then":[{{commands}}]}""");
        await Eventually.BecomesTrueAsync(async () => (await node.Client.GetAsync(keys[^1])).IsSuccess, "the space has a leader");
        var answer = await node.Client.SendAsync(HttpMethod.Post, "/v1/storage/txn", body);
        Assert.True(answer.IsSuccess, answer.Text);
        written.AddRange(keys);
    }
}
