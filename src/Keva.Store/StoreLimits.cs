namespace Keva.Store;

/// <summary>
/// Limits for what clients can create. Every replica must use the same limits, or the states of the replicas would
/// differ.
/// </summary>
internal static class StoreLimits
{
    /// <summary>
    /// The maximum number of sessions in older releases. A cluster lifts this limit when a client first reaches it. Further sessions count
    /// as data, so a full store refuses them.
    /// </summary>
    public const int MostSessions = 10_000;

    /// <summary>
    /// The combined limit for one session's keys and its places in lock queues. When the session ends, the store removes them all at once,
    /// so their number must be limited.
    /// </summary>
    public const int MostOfSession = 10_000;
}
