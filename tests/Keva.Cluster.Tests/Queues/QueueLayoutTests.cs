using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using static Keva.Cluster.Tests.Queues.QueueSteps;

namespace Keva.Cluster.Tests.Queues;

/// <summary>Queues among spread keys, in spaces, and in a full store.</summary>
public sealed class QueueLayoutTests(ITestOutputHelper output)
{
    [Fact]
    public Task Workers_empty_queues_in_a_full_store_and_pass_over_failing_jobs() => RunInFullStoreAsync(jobs: 60);

    [Fact]
    [Trait(Tier.Name, Tier.Search)]
    public Task Workers_empty_long_queues_in_a_full_store() => RunInFullStoreAsync(jobs: 3000);

    private async Task RunInFullStoreAsync(int jobs)
    {
        const int JobsPerStep = 60;
        string[] names = ["main", "space", "spread"];
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await using var keva = new KevaClient(node.Url);
        await cluster.CreateSpacesAsync("queue/space/");
        await node.DoAsync("spread", "queue/spread/", "--parts", "3", "--yes");
        foreach (var name in names)
        {
            await keva.SetAsync($"ballast/{name}", new byte[1 << 20]);
            await keva.SetAsync($"queue/{name}/count", "0");
            await keva.AddAllAsync(new KevaQueue<string>(keva, name), ["slow", "bad", .. Enumerable.Repeat("good", jobs)]);
        }

        // The ballast alone exceeds the new limit, so finished jobs make no room.
        await node.StopAsync();
        node.Start("store.max-bytes=1MiB");
        await node.WaitUntilReadyAsync();

        await Task.WhenAll(names.Select(async name =>
        {
            var queue = new KevaQueue<string>(keva, name);
            await using var slow = new RunningWorker(queue, HangAsync);
            await slow.WaitForBegunAsync(1);
            await using var retrying = new RunningWorker(queue, CountAsync, new() { Concurrency = 4 });
            await retrying.Log.WaitForAsync("LogFailed");
            await using var givingUp = new RunningWorker(queue, CountAsync, new() { MaxAttempts = 1 });

            // Each step has its own deadline, so a stalled queue fails the test, and a busy machine does not.
            for (var wanted = JobsPerStep; wanted <= jobs; wanted += JobsPerStep)
            {
                await Eventually.BecomesTrueAsync(async () => await ReadCountAsync() >= wanted, $"{wanted} jobs of '{name}' count");
            }

            // The bad job may be ready, delayed or dead by now.
            var left = await keva.ListAsync($"queue/{name}/").Select(key => key.Text).Where(text => text.StartsWith('"')).ToListAsync();
            Assert.Equal(["\"bad\"", "\"slow\""], left.Order(StringComparer.Ordinal));
            Assert.True((await slow.Begun.Single().FinishAsync(new KevaTransaction())).Succeeded, "nobody has taken over the slow job");
            Assert.Equal(jobs, await ReadCountAsync());

            async Task<int> ReadCountAsync() => (await keva.GetJsonAsync<int>($"queue/{name}/count"))!.Value;

            Task CountAsync(KevaJob<string> job, CancellationToken cancellation) => job.Value == "good"
                ? job.FinishAsync(new KevaTransaction { Then = [KevaCommand.Increment($"queue/{name}/count")] })
                : throw new IOException();
        }));

        Assert.Equal("store_full", (await node.Client.SetAsync("new", "x")).Code);
    }
}
