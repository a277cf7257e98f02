using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.DistributedLock;
using Medallion.Threading;

namespace Keva.Cluster.Tests.Coordination;

/// <summary>Applications that use DistributedLock, on a real cluster.</summary>
public sealed class DistributedLockTests(ThreeSharedNodes fixture) : IClassFixture<ThreeSharedNodes>, IAsyncDisposable
{
    private readonly KevaClient first = new(fixture.Cluster.Nodes[0].Url);
    private readonly KevaClient second = new(fixture.Cluster.Nodes[1].Url);

    public async ValueTask DisposeAsync()
    {
        await first.DisposeAsync();
        await second.DisposeAsync();
    }

    [Fact]
    public async Task A_lock_gives_mutual_exclusion_and_ordered_fences_across_two_applications()
    {
        var (inside, fences) = (0, new List<long>());
        await Task.WhenAll(Enumerable.Range(0, 20).Select(async number =>
        {
            var mutex = new KevaDistributedSynchronizationProvider(number % 2 == 0 ? first : second).CreateLock("counter");
            await using var handle = await mutex.AcquireAsync();
            Assert.Equal(1, Interlocked.Increment(ref inside));
            fences.Add(handle.Fence);
            await Task.Yield();
            Interlocked.Decrement(ref inside);
        }));
        Assert.Equal(20, fences.Count);
        Assert.Equal(fences.Order(), fences);
    }

    [Fact]
    public async Task Every_name_is_a_separate_lock()
    {
        IDistributedLockProvider here = new KevaDistributedSynchronizationProvider(first);
        IDistributedLockProvider there = new KevaDistributedSynchronizationProvider(second);
        string[] names =
        [
            "", " ", ".", "..", "a/../b", "b", "//", "a?session=1#x%2F+&", "\0", "\r\n", "ключ",
            "\ud83d", new string('ü', 2048), new string('x', 5000),
        ];
        var handles = await Task.WhenAll(names.Select(async name => await here.TryAcquireLockAsync(name)));
        Assert.All(handles, Assert.NotNull);
        Assert.All(await Task.WhenAll(names.Select(async name => await there.TryAcquireLockAsync(name))), Assert.Null);
        await Task.WhenAll(handles.Select(async handle => await handle!.DisposeAsync()));
        await using var free = await there.TryAcquireLockAsync("..");
        Assert.NotNull(free);
    }

    [Fact]
    public async Task A_cancelled_or_timed_out_wait_leaves_no_lock_behind()
    {
        var mutex = new KevaDistributedSynchronizationProvider(first).CreateLock("impatient");
        await using (await mutex.AcquireAsync())
        {
            using var cancellation = new CancellationTokenSource();
            var waiting = new KevaDistributedSynchronizationProvider(second)
                .CreateLock("impatient")
                .AcquireAsync(cancellationToken: cancellation.Token)
                .AsTask();
            await Assert.ThrowsAsync<TimeoutException>(async () => await mutex.AcquireAsync(TimeSpan.FromMilliseconds(100)));
            await cancellation.CancelAsync();
            Assert.Equal(cancellation.Token, (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting)).CancellationToken);
        }

        await using var free = await mutex.TryAcquireAsync();
        Assert.NotNull(free);
    }
}
