using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.DistributedLock;

namespace Keva.Cluster.Tests.Coordination;

public sealed class SemaphoreTests(ThreeSharedNodes fixture) : IClassFixture<ThreeSharedNodes>
{
    [Fact]
    public async Task A_full_semaphore_refuses_callers_until_a_holder_leaves()
    {
        await using var keva = new KevaClient(fixture.Addresses);
        var semaphore = new KevaDistributedSynchronizationProvider(keva).CreateSemaphore("five", 5);

        var attempts = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => semaphore.TryAcquireAsync().AsTask()));

        var held = attempts.OfType<IDisposable>().ToList();
        Assert.Equal(5, held.Count);
        Assert.Throws<TimeoutException>(() => semaphore.Acquire(TimeSpan.FromMilliseconds(200)));
        var waiting = semaphore.AcquireAsync(Eventually.Deadline).AsTask();
        await Eventually.ResultOfAsync(() => keva.GetLockHolderAsync("five/slots/next"), "a caller waits");
        held[0].Dispose();
        await using var next = await waiting;
        Assert.Null(await semaphore.TryAcquireAsync());
        held.ForEach(handle => handle.Dispose());
    }

    [Fact]
    public async Task A_cancelled_wait_leaves_no_claim_behind()
    {
        await using var keva = new KevaClient(fixture.Addresses);
        var semaphore = new KevaDistributedSynchronizationProvider(keva, TimeSpan.FromHours(1)).CreateSemaphore("one", 1);
        var held = await semaphore.AcquireAsync();
        using var cancellation = new CancellationTokenSource();
        var waiting = semaphore.AcquireAsync(cancellationToken: cancellation.Token).AsTask();
        await Eventually.ResultOfAsync(() => keva.GetLockHolderAsync("one/slots/next"), "a caller waits");

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await held.DisposeAsync();
        Assert.Equal("""{"locks":[]}""", (await fixture.Cluster.Nodes[0].Client.SendAsync(HttpMethod.Get, "/v1/locks?prefix=one/")).Text);
    }
}
