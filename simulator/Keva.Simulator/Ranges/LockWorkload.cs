using Keva.Node.Gateway;
using Keva.Node.Services;
using Keva.Node.Services.Locks;
using Keva.Store;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Ranges;

/// <summary>Clients compete for one lock. Each client cancels its calls, and repeats them with the same lease until it wins.</summary>
/// <param name="acquire">Serves one call, and returns whether the lease has the lock.</param>
internal sealed class LockWorkload(
    ServiceCaller caller, DelayedCalls calls, Func<NodeServices, long, CancellationToken, Task<bool>> acquire)
{
    // No lease expires during a run, so only its holder may free the lock.
    private const long LeaseSeconds = 3600;

    private static readonly byte[] Name = "contest"u8.ToArray();

    private long? holder;

    public int Wins { get; private set; }

    /// <summary>Serves a call as etcd's port serves <c>Lock</c> and <c>Campaign</c>.</summary>
    public static async Task<bool> ClaimAsync(NodeServices services, long lease, CancellationToken cancellation)
    {
        var queue = new EtcdLockQueue(services, Name);
        var claim = default(QueuedClaim);
        try
        {
            (var error, claim) = await queue.JoinAsync(lease, value: default, cancellation);
            return error is null && (await queue.WaitAsync(claim, cancellation)).Error is null;
        }
        catch (OperationCanceledException)
        {
            await (claim.Key.IsEmpty ? Task.CompletedTask : queue.WithdrawAsync(claim));
            return false;
        }
    }

    /// <summary>Serves a call as HTTP and an embedded node do.</summary>
    public static async Task<bool> LockAsync(NodeServices services, long lease, CancellationToken cancellation) =>
        (await services.Locks.AcquireAsync(Name, Leases.SessionOf(lease), TimeSpan.FromMinutes(1), cancellation)).Error is null;

    public async Task RunClientAsync()
    {
        while (!caller.IsOver)
        {
            await caller.PauseAsync(TimeSpan.FromMilliseconds(500));
            if (await caller.UseLeasesAsync(leases => leases.GrantAsync(id: 0, LeaseSeconds)) is { Error: null } lease)
            {
                await HoldOnceAsync(lease.Id);
                while ((await caller.UseLeasesAsync(leases => leases.RevokeAsync(lease.Id))).Error is { Error: not KevaError.NoSession })
                {
                    await caller.PauseAsync(TimeSpan.FromMilliseconds(100));
                }
            }
        }
    }

    private async Task HoldOnceAsync(long lease)
    {
        while (!caller.IsOver)
        {
            if (await calls.CallAsync((services, cancellation) => acquire(services, lease, cancellation)))
            {
                Require(holder is null, "a lock has one holder", $"the lease {lease} got the lock while the lease {holder} had it");
                holder = lease;
                Wins++;
                await caller.PauseAsync(TimeSpan.FromSeconds(1));
                holder = null;
                return;
            }
        }
    }
}
