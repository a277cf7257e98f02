using System.Diagnostics;
using Keva.Client;
using Keva.DistributedLock;
using Keva.Tests.AkkaPlugins;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Tests.DistributedLocks;

/// <summary>The behaviour that users of DistributedLock expect from any of its locks.</summary>
public sealed class DistributedLockTests : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private readonly ManualTime clock = new();
    private readonly FakeLockCluster cluster;
    private readonly KevaClient client;
    private readonly IDistributedLockProvider provider;

    public DistributedLockTests()
    {
        cluster = new FakeLockCluster(clock);
        client = new KevaClient(new KevaClientOptions { Handler = cluster }, clock);
        provider = new KevaDistributedSynchronizationProvider(client);
    }

    public void Dispose()
    {
        client.Dispose();
        cluster.Dispose();
    }

    [Fact]
    public async Task Dependency_injection_creates_the_provider_from_the_registered_client()
    {
        await using var services = new ServiceCollection()
            .AddSingleton(client)
            .AddSingleton<IDistributedLockProvider, KevaDistributedSynchronizationProvider>()
            .BuildServiceProvider();
        await using var handle = await services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync("a");
        Assert.Equal(["a"], cluster.Locks);
        Assert.NotNull(ActivatorUtilities.CreateInstance<KevaDistributedSynchronizationProvider>(services));
    }

    [Fact]
    public void A_lock_is_not_reentrant_and_is_free_again_after_release()
    {
        var mutex = provider.CreateLock("a");
        using (var handle = mutex.TryAcquire())
        {
            Assert.NotNull(handle);
            Assert.Null(mutex.TryAcquire());
            Assert.Null(provider.CreateLock("a").TryAcquire());
            using var other = provider.CreateLock("b").TryAcquire();
            Assert.NotNull(other);
        }

        using var again = mutex.TryAcquire();
        Assert.NotNull(again);
    }

    [Fact]
    public async Task Each_holder_has_a_larger_fence_than_the_one_before()
    {
        var mutex = new KevaDistributedSynchronizationProvider(client).CreateLock("a");
        long first;
        await using (var handle = await mutex.AcquireAsync())
        {
            first = handle.Fence;
        }

        await using var next = await mutex.AcquireAsync();
        Assert.True(next.Fence > first);
    }

    [Fact]
    public async Task Acquire_without_a_timeout_waits_until_the_lock_is_released()
    {
        var mutex = provider.CreateLock("a");
        var first = await mutex.AcquireAsync();
        var waiting = mutex.AcquireAsync().AsTask();
        await LetTimePassAsync(TimeSpan.FromMinutes(1));
        Assert.False(waiting.IsCompleted);
        await first.DisposeAsync();
        await using var second = await waiting.WaitAsync(MaxWait);
        Assert.False(second.HandleLostToken.IsCancellationRequested);
    }

    [Fact]
    public async Task An_acquisition_that_times_out_returns_null_or_throws_and_leaks_no_session()
    {
        var mutex = provider.CreateLock("a");
        await using (await mutex.AcquireAsync())
        {
            var tried = mutex.TryAcquireAsync(TimeSpan.FromSeconds(2)).AsTask();
            var acquired = mutex.AcquireAsync(TimeSpan.FromSeconds(2)).AsTask();
            await LetTimePassAsync(TimeSpan.FromSeconds(2));
            Assert.Null(await tried.WaitAsync(MaxWait));
            await Assert.ThrowsAsync<TimeoutException>(() => acquired.WaitAsync(MaxWait));
            Assert.Throws<TimeoutException>(() => mutex.Acquire(TimeSpan.Zero));
            Assert.Equal(1, cluster.SessionCount);
        }

        Assert.Equal(0, cluster.SessionCount);
    }

    [Fact]
    public async Task A_cancelled_acquisition_leaks_no_lock_or_session()
    {
        var mutex = provider.CreateLock("a");
        using var cancellation = new CancellationTokenSource();
        var first = await mutex.AcquireAsync();
        var waiting = mutex.AcquireAsync(cancellationToken: cancellation.Token).AsTask();
        Assert.False(waiting.IsCompleted);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(MaxWait));
        await first.DisposeAsync();
        Assert.Empty(cluster.Locks);
        Assert.Equal(0, cluster.SessionCount);
    }

    [Fact]
    public void An_already_cancelled_token_cancels_the_acquisition_at_once()
    {
        var mutex = provider.CreateLock("a");
        var cancelled = new CancellationToken(canceled: true);
        Assert.ThrowsAny<OperationCanceledException>(() => mutex.Acquire(cancellationToken: cancelled));
        Assert.ThrowsAny<OperationCanceledException>(() => mutex.TryAcquire(cancellationToken: cancelled));
        Assert.True(mutex.AcquireAsync(cancellationToken: cancelled).IsCanceled);
        Assert.True(mutex.TryAcquireAsync(cancellationToken: cancelled).IsCanceled);
        Assert.Equal(0, cluster.SessionCount);
    }

    [Theory]
    [InlineData(-2000)]
    [InlineData(int.MaxValue * 1000.0)]
    public void A_timeout_out_of_range_is_refused_at_once(double milliseconds)
    {
        var mutex = provider.CreateLock("a");
        var timeout = TimeSpan.FromMilliseconds(milliseconds);
        Assert.Throws<ArgumentOutOfRangeException>(() => mutex.Acquire(timeout));
        Assert.Throws<ArgumentOutOfRangeException>(() => mutex.TryAcquire(timeout));
        Assert.Throws<ArgumentOutOfRangeException>(() => { _ = mutex.AcquireAsync(timeout); });
        Assert.Throws<ArgumentOutOfRangeException>(() => { _ = mutex.TryAcquireAsync(timeout); });
    }

    [Fact]
    public async Task A_handle_can_be_disposed_twice_without_harm_to_the_next_holder()
    {
        var mutex = provider.CreateLock("a");
        var first = await mutex.AcquireAsync();
        first.Dispose();
        await using var second = await mutex.AcquireAsync();
        first.Dispose();
        await first.DisposeAsync();
        Assert.Null(await mutex.TryAcquireAsync());
        Assert.Throws<ObjectDisposedException>(() => first.HandleLostToken);
    }

    [Fact]
    public async Task HandleLostToken_is_cancelled_on_session_expiry_and_not_on_release()
    {
        var mutex = provider.CreateLock("a");
        var first = await mutex.AcquireAsync();
        var token = first.HandleLostToken;
        await first.DisposeAsync();
        Assert.False(token.IsCancellationRequested);

        await using var second = await mutex.AcquireAsync();
        cluster.LosesRequest = _ => true;
        var lost = second.HandleLostToken;
        await LetTimePassAsync(TimeSpan.FromSeconds(14));
        Assert.False(lost.IsCancellationRequested);
        await LetTimePassAsync(TimeSpan.FromSeconds(1));
        Assert.True(lost.IsCancellationRequested);
        cluster.LosesRequest = _ => false;
    }

    [Fact]
    public async Task Every_string_names_a_distinct_lock()
    {
        var max = new string('a', 5000);
        string[] names =
        [
            "",
            " ",
            "a",
            "A",
            "a/b",
            "a//b",
            "..",
            "a?b=c#d%2F",
            "\0",
            "a\0",
            "ключ",
            "\ud800",
            "\udfff",
            "\ud800a",
            max,
            max + "a",
            max + "A",
            "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
        ];
        var handles = new List<IDistributedSynchronizationHandle>();
        foreach (var name in names)
        {
            var mutex = provider.CreateLock(name);
            Assert.Equal(name, mutex.Name);
            handles.Add(await mutex.TryAcquireAsync() ?? throw new InvalidOperationException($"'{name}' is the lock of another name"));
            Assert.Null(await provider.CreateLock(name).TryAcquireAsync());
        }

        Assert.All(cluster.Locks, name => Assert.InRange(name.Length, 1, 4096));
        handles.ForEach(handle => handle.Dispose());
        Assert.Throws<ArgumentNullException>(() => provider.CreateLock(null!));
    }

    [Fact]
    public void A_blocking_Acquire_does_not_deadlock_on_a_single_threaded_synchronization_context()
    {
        var thread = new Thread(() =>
        {
            SynchronizationContext.SetSynchronizationContext(new BlockedContext());
            using var handle = provider.CreateLock("a").Acquire();
            Assert.Null(provider.CreateLock("a").TryAcquire());
        })
        { IsBackground = true };
        thread.Start();
        Assert.True(thread.Join(MaxWait));
        Assert.Empty(cluster.Locks);
    }

    [Fact]
    public async Task A_garbage_collected_handle_releases_its_lock()
    {
        Forget();
        for (var began = Stopwatch.GetTimestamp(); cluster.Locks.Count > 0;)
        {
            Assert.True(Stopwatch.GetElapsedTime(began) < MaxWait);
            GC.Collect();
            GC.WaitForPendingFinalizers();
            await Task.Yield();
        }

        void Forget() => provider.CreateLock("a").Acquire();
    }

    /// <summary>Advances the clock step by step, and lets the tasks that wait for it continue.</summary>
    private async Task LetTimePassAsync(TimeSpan time)
    {
        for (var step = TimeSpan.FromMilliseconds(250); time > TimeSpan.Zero; time -= step)
        {
            clock.Advance(step);
            await Task.Delay(1);
        }
    }

    /// <summary>The context of a busy thread: it never runs a callback.</summary>
    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
        }
    }
}
