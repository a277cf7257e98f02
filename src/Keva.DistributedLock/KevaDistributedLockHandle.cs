using Keva.Client;
using Medallion.Threading;

namespace Keva.DistributedLock;

/// <summary>A handle to an acquired lock. Disposing of the handle releases the lock.</summary>
public sealed class KevaDistributedLockHandle : IDistributedSynchronizationHandle
{
    private readonly KevaLock held;
    private int isDisposed;

    internal KevaDistributedLockHandle(KevaLock held) => this.held = held;

#pragma warning disable MA0055 // The finalizer releases a lock in the cluster, not memory.
    /// <summary>
    /// Releases the lock if the application drops the handle without disposing of it. Otherwise, the process would hold the lock until it
    /// exits. Other locks of the DistributedLock library behave in the same way.
    /// </summary>
    ~KevaDistributedLockHandle() => _ = held.DisposeAsync().AsTask();
#pragma warning restore MA0055

    /// <inheritdoc cref="KevaLock.Fence"/>
    public long Fence => held.Fence;

    /// <summary>
    /// A token that is cancelled as soon as the lock may have passed to another process. Releasing the lock does not cancel the token.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The lock was released.</exception>
    public CancellationToken HandleLostToken
    {
        get
        {
            ObjectDisposedException.ThrowIf(isDisposed != 0, this);
            return held.LostToken;
        }
    }

    /// <summary>Releases the lock.</summary>
    public void Dispose()
    {
        if (IsFirstToDispose())
        {
            held.Dispose();
        }
    }

    /// <inheritdoc cref="Dispose"/>
    public ValueTask DisposeAsync() => IsFirstToDispose() ? held.DisposeAsync() : ValueTask.CompletedTask;

    private bool IsFirstToDispose()
    {
        GC.SuppressFinalize(this);
        return Interlocked.Exchange(ref isDisposed, 1) == 0;
    }
}
