using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Ranges;

namespace Keva.Node.Contracts;

/// <summary>The requests for intervals of keys. They need one order of revisions, so they refuse the keys of spaces.</summary>
internal interface IRangeStore
{
    /// <summary>Call this before all other methods. Gives an empty store a revision above 0, as Kubernetes requires.</summary>
    Task<KevaFailure?> OpenAsync();

    /// <param name="consistency">Counts only if the transaction cannot write.</param>
    Task<RangeOutcome> RunAsync(
        RangeTransaction transaction, ReadConsistency consistency = ReadConsistency.Linearizable, Patience patience = default);

    /// <summary>The watch may also report keys outside of the interval. The caller must not pass these on.</summary>
    /// <param name="since">The last revision whose changes the caller does not want, also a future one; null for now.</param>
    Task<KeyWatch> WatchAsync(KeyInterval keys, long? since, CancellationToken cancellation);

    /// <summary>Refuses all later reads and watches below this revision, which the store must have reached.</summary>
    Task<RangeOutcome> CompactAsync(long revision);

    /// <summary>
    /// Returns a revision up to which all open watches have their changes in their queues. That revision is at least as high as any that
    /// this node has given to a client before the call.
    /// </summary>
    Task<RangeOutcome> GetWatchProgressAsync();
}
