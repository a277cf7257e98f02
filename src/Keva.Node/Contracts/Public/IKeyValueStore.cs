using Keva.Node.Watching;
using Keva.Store.Commands;

namespace Keva.Node.Gateway;

/// <summary>The store's full API. <see cref="IKeyValueService"/> contains only the most common operations.</summary>
public interface IKeyValueStore : IKeyValueService
{
    /// <summary>
    /// Atomically runs the transaction's <c>Then</c> steps if all its conditions hold, and its <c>Else</c> steps otherwise.
    /// <see cref="WriteOutcome.Transaction"/> tells which steps ran. It is not an error if the conditions do not hold.
    /// </summary>
    Task<WriteOutcome> TransactAsync(Transaction transaction, WriteRouting routing = WriteRouting.Forward);

    /// <summary>
    /// Returns a page of keys, sorted bytewise and all read at the same moment. To get the next page, pass the same range with
    /// <see cref="KeyRange.After"/> set to <see cref="ListOutcome.Next"/>.
    /// </summary>
    Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable);

    /// <summary>
    /// Reports changes of keys as this node applies them. Works without a leader. The caller misses no change that happens after the task
    /// has completed.
    /// </summary>
    /// <param name="prefix">The prefix of the keys; empty for all keys.</param>
    /// <param name="since">The last revision whose changes the caller knows; null to get only new changes.</param>
    /// <param name="cancellation">Cancels the wait for the subscription to begin.</param>
    Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default);
}
