using System.Net;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Microsoft.Extensions.Configuration;

namespace Keva.Cluster.Tests.Growing;

/// <summary>Requests and watches through the one node of four that has no replica of a space.</summary>
public sealed class ForwardingTests(ITestOutputHelper output)
{
    // A busy machine must not cause the timeouts that these tests look for.
    private static readonly string[] LongTimeouts = ["http.request-timeout=30s", "http.leader-wait=20s"];

    [Fact]
    public async Task Forwarded_requests_survive_replica_moves_and_bursts_of_large_responses()
    {
        // The answers below fill the send buffer eight times. With a small buffer, even a busy machine copies them in a few seconds.
        string[] settings = [.. LongTimeouts, "transport.max-frame-bytes=6MiB", "transport.send-buffer-bytes=8MiB"];
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4, settings: settings);
        await cluster.CreateSpacesAsync("s/");
        var guest = cluster.AllBut(await cluster.ReplicasOfAsync("s/")).Single();
        foreach (var isLeader in (bool[])[true, false])
        {
            var leader = (await UntilDoneAsync(() => guest.Client.SetAsync("s/k", "1"))).Headers["Keva-Leader"];
            var giver = cluster.AllBut(guest).First(node => node.Name == leader == isLeader);
            var moving = MoveAsync(giver, guest);
            await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => WriteUntilAsync(giver, moving)).Append(moving));
            guest = giver;
        }

        await UntilDoneAsync(() => guest.Client.SetAsync("s/large", new byte[1 << 20]));
        var reads = await Task.WhenAll(Enumerable.Range(0, 64).Select(async _ => (await guest.Client.GetAsync("s/large")).Status));

        // If its clients read too slowly, any node refuses long answers with 429.
        output.WriteLine(string.Join(", ", reads.CountBy(status => status)));
        Assert.Equal([HttpStatusCode.OK], reads.Except([HttpStatusCode.TooManyRequests]));
    }

    [Fact]
    public async Task Watches_and_settings_follow_their_keys_into_new_spaces()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4, settings: LongTimeouts);
        var (first, last) = (cluster.Nodes[0], cluster.Nodes[^1]);
        await using var keva = new KevaClient(last.Url);
        await using var changes = keva.WatchAsync("app/", since: 0).GetAsyncEnumerator();
        using var early = SettingsFrom(last);
        await SetAndHearAsync("app/a");

        await cluster.CreateSpacesAsync("app/users/", "app/jobs/");
        using var late = SettingsFrom(first);
        await SetAndHearAsync("app/users/1", "app/b", "app/jobs/1", "app/users/2");
        await Eventually.BecomesTrueAsync(
            () => new[] { early, late }.All(one => $"{one["a"]}{one["b"]}{one["jobs:1"]}{one["users:2"]}" == "1111"),
            "the settings have the keys of all groups");

        await first.DoAsync("space", "delete", "app/jobs/", "--yes");
        var error = await Assert.ThrowsAsync<KevaException>(() => changes.MoveNextAsync().AsTask().WaitAsync(Eventually.Deadline));
        Assert.Equal("compacted", error.Code);
        await Eventually.BecomesTrueAsync(() => early["jobs:1"] is null && late["jobs:1"] is null, "the settings lose the space's keys");

        async Task SetAndHearAsync(params string[] keys)
        {
            foreach (var key in keys)
            {
                await keva.SetAsync(key, "1");
                Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(Eventually.Deadline));
                Assert.Equal((key, true), (changes.Current.Key, changes.Current.IsLastOfRevision));
            }
        }
    }

    private static ConfigurationRoot SettingsFrom(NodeUnderTest node) => (ConfigurationRoot)new ConfigurationBuilder()
        .AddInMemoryCollection([new("ConnectionStrings:keva", node.Url)])
        .AddKeva("app/")
        .Build();

    private static Task<Answer> UntilDoneAsync(Func<Task<Answer>> request) =>
        Eventually.ResultOfAsync(async () => await request() is { IsSuccess: true } answer ? answer : null, "the request is served");

    private static async Task MoveAsync(NodeUnderTest giver, NodeUnderTest taker)
    {
        var before = Deletions();
        await taker.DoAsync("space", "move", "s/", "--from", giver.Name, "--to", taker.Name);
        await Eventually.BecomesTrueAsync(() => Deletions() > before, $"{giver.Name} has deleted its replica");
        await taker.WaitForWholeSpacesAsync();

        int Deletions() => giver.Log.AsSpan().Count("its data here is deleted");
    }

    private static async Task WriteUntilAsync(NodeUnderTest node, Task end)
    {
        while (!end.IsCompleted)
        {
            var answer = await node.Client.SetAsync("s/k", "1");
            Assert.True(answer.IsSuccess, answer.Text);
        }
    }
}
