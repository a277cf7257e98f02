using Keva.Node.Contracts;

namespace Keva.Node.Gateway;

/// <summary>
/// Sessions, for code in the node's process. If a session is not renewed within its time to live, the cluster ends it, deletes its keys and
/// releases its locks. Calls wait and fail as those of <see cref="IKeyValueService"/> do. Any thread may call the methods.
/// </summary>
public interface ISessionService
{
    /// <param name="timeToLive">From two seconds to a day; null for 15 seconds.</param>
    Task<SessionOutcome> CreateAsync(TimeSpan? timeToLive = null);

    /// <summary>Begins the session's time to live again. The error is <see cref="KevaError.NotFound"/> if the session has ended.</summary>
    Task<SessionOutcome> RenewAsync(UInt128 session);

    /// <summary>Returns null on success. It is no error if the session has ended already.</summary>
    Task<KevaFailure?> EndAsync(UInt128 session);
}

/// <summary>The result of creating or renewing a session.</summary>
public readonly struct SessionOutcome
{
    /// <summary>The error; null if the session exists.</summary>
    public KevaFailure? Error { get; init; }

    /// <summary>The id of the session. Any client with the id can end the session.</summary>
    public UInt128 Session { get => FailedCall.Guard(Error, field); init; }

    public TimeSpan TimeToLive { get => FailedCall.Guard(Error, field); init; }
}
