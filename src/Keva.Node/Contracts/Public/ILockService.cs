using Keva.Node.Contracts;

namespace Keva.Node.Gateway;

/// <summary>
/// Locks, for code in the node's process. They are the same locks that <c>/v1/locks</c> and the .NET client use. A session holds a lock
/// until it releases the lock or ends. Calls wait and fail as those of <see cref="IKeyValueService"/> do. Any thread may call them.
/// </summary>
public interface ILockService
{
    /// <summary>
    /// Waits for the lock. Sessions get a lock in the order in which they have asked. If the wait ends without the lock, the error is
    /// <see cref="KevaError.Locked"/>, and the session has left the queue.
    /// </summary>
    /// <param name="name">The name of the lock, in UTF-8.</param>
    /// <param name="session">A session from <see cref="ISessionService"/>. The caller must keep renewing it while it waits.</param>
    /// <param name="wait">From zero to a day.</param>
    /// <param name="cancellation">Ends the wait early.</param>
    Task<LockOutcome> AcquireAsync(ReadOnlyMemory<byte> name, UInt128 session, TimeSpan wait, CancellationToken cancellation = default);

    /// <summary>
    /// Releases the lock, or removes a waiting session from the lock's queue. <see cref="WriteOutcome.Existed"/> is false if the session
    /// neither held the lock nor waited for it.
    /// </summary>
    Task<WriteOutcome> ReleaseAsync(ReadOnlyMemory<byte> name, UInt128 session);
}

/// <summary>The result of a wait for a lock.</summary>
public readonly struct LockOutcome
{
    /// <summary>The error; null if the session holds the lock.</summary>
    public KevaFailure? Error { get; init; }

    /// <summary>The fencing token: greater than the fences of all earlier holders.</summary>
    public long Fence { get => FailedCall.Guard(Error, field); init; }

    /// <summary>For <see cref="KevaError.Locked"/>: the session that holds the lock.</summary>
    internal UInt128 Holder { get; init; }
}
