using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Failures;

/// <summary>Writes that a node cannot accept at the moment, and the responses that clients get.</summary>
public sealed class RefusedWriteTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_follower_with_forwarding_off_returns_421_with_the_leader_URL()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 2, settings: ["http.forward-writes=off"]);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.AllBut(leader)[0];
        var answer = await follower.Client.SetAsync("a", "b");
        Assert.Equal(HttpStatusCode.MisdirectedRequest, answer.Status);
        Assert.Equal("not_leader", answer.Code);
        Assert.Equal(leader.Url, answer.Json.GetProperty("leader").GetString());
        Assert.Equal(HttpStatusCode.NoContent, (await follower.Client.GetAsync("a")).Status);
        Assert.True((await leader.Client.SetAsync("a", "b")).IsSuccess);
    }

    [Fact]
    public async Task Writes_beyond_the_uncommitted_limit_get_429_and_have_no_effect()
    {
        string[] settings =
        [
            "store.max-value-bytes=64KiB", "raft.max-append-bytes=64KiB", "raft.max-inflight-bytes=64KiB",
            "raft.max-uncommitted-bytes=132KiB", "http.request-timeout=10s",
        ];
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 2, settings: settings);
        var leader = await cluster.LeaderAsync();
        var value = RandomNumberGenerator.GetBytes(60 * 1024);
        var answers = new ConcurrentBag<Answer>();
        await Task.WhenAll(
            Enumerable.Range(0, 64).Select(async number => answers.Add(await leader.Client.SetAsync($"key {number}", value))));

        var refused = answers.Where(answer => !answer.IsSuccess).ToArray();
        Assert.NotEmpty(refused);
        Assert.NotEqual(answers.Count, refused.Length);
        Assert.All(refused, answer =>
        {
            Assert.Equal(HttpStatusCode.TooManyRequests, answer.Status);
            Assert.Equal("busy", answer.Code);
            Assert.True(answer.Headers.ContainsKey("Retry-After"));
        });

        // The refused writes had no effect.
        var there = 0;
        for (var number = 0; number < 64; number++)
        {
            there += (await leader.Client.GetAsync($"key {number}")).Status == HttpStatusCode.OK ? 1 : 0;
        }

        Assert.Equal(answers.Count - refused.Length, there);
    }
}
