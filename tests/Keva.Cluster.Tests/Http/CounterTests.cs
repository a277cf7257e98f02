using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Http;

public sealed class CounterTests(ITestOutputHelper output)
{
    [Fact]
    public Task Increments_count_once_each_while_the_leader_is_killed() => CountAsync(clients: 16, increments: 100);

    [Fact]
    [Trait(Tier.Name, Tier.Search)]
    public Task No_increment_from_64_clients_is_lost_or_repeated_when_the_leader_is_killed() => CountAsync(clients: 64, increments: 1000);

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
