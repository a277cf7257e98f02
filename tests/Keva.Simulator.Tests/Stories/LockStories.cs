using Keva.Client;
using Keva.Simulator.Applications;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

public sealed class LockStories
{
    private static readonly KevaLockOptions LongLease = new() { TimeToLive = TimeSpan.FromSeconds(300), Wait = null };

    [Fact]
    public void Neither_a_holder_nor_a_waiter_that_gave_up_in_an_outage_has_the_lock_afterwards() => ApplicationStory.Run(static world =>
    {
        var (holder, waiter) = (world.Start(), world.Start());
        var held = Acquire(holder, LongLease);
        var waiting = waiter.Begin(() => waiter.Client.TryAcquireLockAsync("import", LongLease));
        world.Wait(1);

        world.CrashAllWhile(() =>
        {
            holder.Call(() => held.DisposeAsync().AsTask());
            world.Wait(400);
        });

        Assert.IsType<KevaException>(waiting.Exception?.InnerException);
        Assert.InRange(world.Time(() => Acquire(waiter, LongLease)), 0, 5);
    });

    [Fact]
    public void A_blocking_release_with_a_refused_token_is_repeated_when_the_token_works() => ApplicationStory.Run(static world =>
    {
        var holder = world.Start();
        var held = Acquire(holder, LongLease);
        world.Operator.RevokeToken();
        world.Wait(1);

        holder.Host.Post(held.Dispose);
        world.Wait(20);
        world.Operator.CreateToken();
        world.Wait(1);

        Assert.InRange(world.Time(() => Acquire(holder, LongLease)), 0, 5);
    });

    [Fact]
    public void A_waiter_that_reads_its_grant_after_the_lease_asks_again() => ApplicationStory.Run(static world =>
    {
        var (holder, waiter) = (world.Start(), world.Start());
        var held = Acquire(holder, LongLease);
        var shortLease = LongLease with { TimeToLive = TimeSpan.FromSeconds(2) };
        var waiting = waiter.Begin(() => waiter.Client.TryAcquireLockAsync("import", shortLease));
        world.Wait(0.1);

        waiter.Pause(TimeSpan.FromSeconds(4));
        holder.Call(() => held.DisposeAsync().AsTask());

        var granted = waiter.Call(() => waiting)!;
        Assert.Equal(granted.Fence, holder.Call(() => holder.Client.GetLockHolderAsync("import"))?.Fence);
    });

    [Fact]
    public void A_wait_may_end_at_any_moment_of_an_attempt() => ApplicationStory.Run(static world =>
    {
        var (holder, waiter) = (world.Start(), world.Start());
        Acquire(holder, LongLease);

        // One of these waits has less than a millisecond left when its session is open.
        Assert.All(Enumerable.Range(1, 80), step => Assert.Null(Acquire(waiter, new() { Wait = TimeSpan.FromMicroseconds(250 * step) })));
    });

    [Fact]
    public void A_session_that_opens_late_in_its_lease_is_kept() => ApplicationStory.Run(static world =>
    {
        var instance = world.Start();
        instance.Call(() => instance.Client.SetAsync("stock", "1"));
        Task<KevaLock>? taking = null;
        world.Operator.WhileFrozen(world.Cluster.Machines, () =>
        {
            taking = instance.Begin(() => instance.Client.AcquireLockAsync("import"));
            world.Wait(12.5);
        });
        var held = instance.Call(() => taking!);

        world.Wait(30);

        Assert.False(held.LostToken.IsCancellationRequested);
    });

    private static KevaLock Acquire(Instance instance, KevaLockOptions options) =>
        instance.Call(() => instance.Client.TryAcquireLockAsync("import", options))!;
}
