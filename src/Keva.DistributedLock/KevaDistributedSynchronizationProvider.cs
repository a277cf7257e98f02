using Keva.Client;
using Medallion.Threading;

namespace Keva.DistributedLock;

/// <summary>Creates distributed locks and semaphores in a Keva cluster.</summary>
/// <param name="client">The Keva client that the application uses. The provider does not dispose of it.</param>
/// <param name="timeToLive">
/// How long a lock stays taken if the process that holds it stops without releasing it. The allowed range is 2 s to one day. The default is
/// 15 s.
/// </param>
public sealed class KevaDistributedSynchronizationProvider(KevaClient client, TimeSpan? timeToLive = null)
    : IDistributedLockProvider, IDistributedSemaphoreProvider
{
    private readonly KevaLockOptions options = timeToLive is { } time ? new KevaLockOptions { TimeToLive = time } : new KevaLockOptions();

    /// <summary>Returns the lock with this name. All processes that use the same name share the lock.</summary>
    /// <param name="name">Any text of any length. Names are case-sensitive.</param>
    public KevaDistributedLock CreateLock(string name) => new(client, name, options);

    /// <summary>Returns the semaphore with this name. All processes must give it the same <paramref name="maxCount"/>.</summary>
    /// <param name="name">Any text of any length. Names are case-sensitive.</param>
    /// <param name="maxCount">How many holders the semaphore may have at a time, from 1 to 100.</param>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount) => new SlotSemaphore(client, name, maxCount, options);

    IDistributedLock IDistributedLockProvider.CreateLock(string name) => CreateLock(name);
}
