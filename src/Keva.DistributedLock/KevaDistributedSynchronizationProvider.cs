using Keva.Client;
using Medallion.Threading;

namespace Keva.DistributedLock;

/// <summary>Creates distributed locks in a Keva cluster.</summary>
/// <param name="client">The Keva client that the application uses. The provider does not dispose of it.</param>
/// <param name="timeToLive">
/// How long a lock stays taken if the process that holds it stops without releasing it. The allowed range is 2 s to one day. The default is
/// 15 s.
/// </param>
public sealed class KevaDistributedSynchronizationProvider(KevaClient client, TimeSpan? timeToLive = null) : IDistributedLockProvider
{
    private readonly KevaLockOptions options = timeToLive is { } time ? new KevaLockOptions { TimeToLive = time } : new KevaLockOptions();

    /// <summary>Returns the lock with this name. All processes that use the same name share the lock.</summary>
    /// <param name="name">Any text of any length. Names are case-sensitive.</param>
    public KevaDistributedLock CreateLock(string name) => new(client, name, options);

    IDistributedLock IDistributedLockProvider.CreateLock(string name) => CreateLock(name);
}
