using System.Net;
using Keva.Client;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Http;

public sealed class CounterTests(ITestOutputHelper output)
{
    [Fact]
    public Task Increments_count_once_each_while_the_leader_is_killed() => CountAsync(clients: 16, increments: 100);

    [Fact]
    [Trait(Tier.Name, Tier.Search)]
    public Task No_increment_from_64_clients_is_lost_or_repeated_when_the_leader_is_killed() => CountAsync(clients: 64, increments: 1000);

    [Fact]
    public async Task Only_the_first_increment_needs_all_members_in_a_cluster_that_was_not_upgraded()
    {
        await using var cluster =
            await ClusterUnderTest.StartAsync(output, size: 4, settings: [.. ElectionTimeouts.Quick, NotUpgraded.Setting]);
        await cluster.CreateSpacesAsync("calls/");
        var (asked, down) = (cluster["host1"], cluster["host4"]);
        await down.KillAsync();
        await asked.WaitForStatusAsync(down.Name, "failed");

        var refused = await Eventually.ResultOfAsync(
            async () => await IncrementAsync(asked, "n") is { Status: not HttpStatusCode.ServiceUnavailable } answer ? answer : null,
            "the other nodes have a leader");
        Assert.Equal(HttpStatusCode.NotImplemented, refused.Status);
        Assert.Contains(down.Name, refused.Text, StringComparison.Ordinal);

        down.Start();
        await down.WaitUntilReadyAsync();
        await asked.WaitForWholeSpacesAsync();
        Assert.Equal(6, (await asked.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Json.GetProperty("command_version").GetInt32());
        foreach (var (node, count) in cluster.Nodes.Zip([1L, 2, 3, 4]))
        {
            await using var keva = new KevaClient(node.Url);
            Assert.Equal((count, count), (await keva.IncrementAsync("calls/ann"), await keva.IncrementAsync("n")));
        }

        await down.KillAsync();
        await using var later = new KevaClient(asked.Url);
        Assert.Equal((5, 5), (await later.IncrementAsync("calls/ann"), await later.IncrementAsync("n")));
    }

    private static Task<Answer> IncrementAsync(NodeUnderTest node, string key) => node.Client.SendAsync(
        HttpMethod.Post, "/v1/storage/txn", System.Text.Encoding.UTF8.GetBytes($$"""{"then":[{"cmd":"incr","key":"{{key}}"}]}"""));

    private async Task CountAsync(int clients, int increments)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var (leader, third) = (await cluster.LeaderAsync(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

        var counting = Task.WhenAll(Enumerable.Range(0, clients).Select(async number =>
        {
            var addresses = string.Join(',', cluster.Nodes.Skip(number % 3).Concat(cluster.Nodes).Select(node => node.Url));
            await using var keva = new KevaClient(new KevaClientOptions { Addresses = addresses, Timeout = TimeSpan.FromMinutes(2) });
            var counts = new long[increments];
            for (var i = 0; i < increments; i++)
            {
                if ((counts[i] = await keva.IncrementAsync("n")) > clients * increments / 3)
                {
                    third.TrySetResult();
                }
            }

            return counts;
        }));
        await Task.WhenAny(third.Task, counting);
        await leader.KillAsync();

        // Each count was given to exactly one call.
        Assert.Equal(Enumerable.Range(1, clients * increments), (await counting).SelectMany(counts => counts).Order().Select(n => (int)n));
        await using var reader = new KevaClient(cluster.AllBut(leader)[0].Url);
        Assert.Equal(clients * increments, (await reader.GetJsonAsync<int>("n"))!.Value);
    }
}
