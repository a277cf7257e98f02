using System.Globalization;
using System.Net;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Members;

/// <summary>A node that has missed what the others did.</summary>
public sealed class ReturningNodeTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_waiting_read_on_an_isolated_node_returns_503_instead_of_not_modified()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, canBeCut: true);
        var (leader, cut) = (cluster.Nodes[0], cluster.Nodes[2]);
        await cluster.MakeLeaderAsync(leader);
        var known = (await leader.Client.SetAsync("k", "old")).Revision;
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{cut.Url}/v1/storage/key/k?wait=15s");
        request.Headers.TryAddWithoutValidation("If-None-Match", $"\"{known}\"");

        var before = await WatchersAsync();
        var waiting = http.SendAsync(request);
        await Eventually.BecomesTrueAsync(async () => waiting.IsCompleted || await WatchersAsync() > before, "the read waits");

        cluster.Network.Isolate(cut);
        Assert.False(waiting.IsCompleted, "the read has ended before the node was cut off");
        Assert.True((await leader.Client.SetAsync("k", "new")).IsSuccess);

        using var answer = await waiting;
        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);

        async Task<int> WatchersAsync() => (await cut.Client.SendAsync(HttpMethod.Get, "/metrics")).Text.Split('\n')
            .Where(line => line.StartsWith("keva_store_watchers", StringComparison.Ordinal))
            .Sum(line => int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture));
    }
}
