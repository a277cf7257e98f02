using Keva.Node.Gateway;
using Keva.Node.Watching;

namespace Keva.Node.Contracts;

/// <summary>
/// The keys, as each layer of a node offers them to the layer above. Applications get <see cref="IKeyValueStore"/>, whose promises hold
/// here, too.
/// </summary>
internal interface IKeyStore
{
    /// <inheritdoc cref="IKeyValueService.View"/>
    ClusterView View { get; }

    /// <summary>The one way of all sets, deletes, transactions and batches.</summary>
    Task<WriteOutcome> WriteAsync(WriteRequest request);

    Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable);

    /// <inheritdoc cref="IKeyValueStore.ListAsync"/>
    Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable);

    /// <inheritdoc cref="IKeyValueStore.WatchAsync"/>
    Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default);

    /// <summary>Watches one key. The watch may also report longer keys that begin with this key, but only within its Raft group.</summary>
    Task<KeyWatch> WatchKeyAsync(ReadOnlyMemory<byte> key, long since, CancellationToken cancellation);
}
