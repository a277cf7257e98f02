using System.Diagnostics;
using System.Globalization;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.DistributedLock;
using Keva.Tests;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Cluster.Tests.Clients;

/// <summary>
/// An application that blocks threads of the thread pool. While all of them wait, the pool adds only a few threads per
/// second. These tests run alone, because other tests need the same pool, for example to carry the traffic between their nodes.
/// </summary>
[Collection(nameof(WholeMachine))]
[Trait(Tier.Name, Tier.Timed)]
public sealed class BlockedThreadPoolTests(ITestOutputHelper output)
{
    private const int Threads = 200;

    /// <summary>A pool that has to grow to so many threads needs 45 s.</summary>
    private static readonly TimeSpan MaxTime = TimeLimit.OfSeconds(30);

    [Fact]
    public async Task Synchronous_cache_and_lock_calls_need_no_free_thread()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output);
        using var services = new ServiceCollection()
            .AddKevaClient(cluster.Nodes[0].Url)
            .AddKevaCache(options => options.Timeout = MaxTime)
            .BuildServiceProvider();
        var cache = services.GetRequiredService<IDistributedCache>();
        var locks = new KevaDistributedSynchronizationProvider(services.GetRequiredService<KevaClient>());

        await MeasureAsync("cache", number =>
        {
            var name = number.ToString(CultureInfo.InvariantCulture);
            cache.Set(name, [1], new());
            Assert.Equal([1], cache.Get(name));
        });
        await MeasureAsync("lock", number =>
        {
            using var held = locks.CreateLock((number % 50).ToString(CultureInfo.InvariantCulture)).Acquire();
        });
    }

    [FactOnLinux]
    public async Task Synchronous_calls_to_a_node_that_hangs_end_in_time_without_a_free_thread()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await using var client = new KevaClient(
            new KevaClientOptions { Addresses = cluster.Nodes[0].Url, Timeout = TimeSpan.FromMilliseconds(500) });
        var keva = client.OnCallingThread();
        cluster.Nodes[0].Pause();

        // The pool has a few threads, and all of them are blocked. So the calls come one after the other, but none takes much longer than
        // its limit.
        await Task.WhenAll(Enumerable.Range(0, 40).Select(number => Task.Run(() =>
        {
            var began = Stopwatch.GetTimestamp();
            Assert.Throws<KevaException>(() => keva.GetAsync($"{number}").GetAwaiter().GetResult());
            Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.Zero, TimeLimit.OfSeconds(5));
        })));
    }

    private async Task MeasureAsync(string name, Action<int> work)
    {
        var began = Stopwatch.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, Threads).Select(number => Task.Run(() => work(number))));
        var time = Stopwatch.GetElapsedTime(began);
        output.WriteLine($"{name}: {time.TotalSeconds:f1} s");
        Assert.InRange(time, TimeSpan.Zero, MaxTime);
    }
}
