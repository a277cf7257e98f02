using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store.Commands;

namespace Keva.Node.Service.Usage;

/// <summary>Wraps the store, and shows a client's keys and watches to its meter.</summary>
internal sealed class MeteredStore(IKeyValueStore store, RequestMeter meter) : IKeyValueStore
{
    public ClusterView View => store.View;

    public Task<WriteOutcome> SetAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, WriteRouting routing = WriteRouting.Forward) =>
        store.SetAsync(Note(key), value, routing);

    public Task<WriteOutcome> DeleteAsync(ReadOnlyMemory<byte> key, WriteRouting routing = WriteRouting.Forward) =>
        store.DeleteAsync(Note(key), routing);

    public Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        store.GetAsync(Note(key), consistency);

    public Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable)
    {
        Note(range.Prefix);
        return store.ListAsync(range, consistency);
    }

    public Task<WriteOutcome> TransactAsync(Transaction transaction, WriteRouting routing = WriteRouting.Forward)
    {
        var first = Note(transaction.FirstKey);
        foreach (var step in meter.WantsAllKeys ? transaction.Then : [])
        {
            Note(step.Key.Span.SequenceEqual(first.Span) ? default : step.Key);
        }

        return store.TransactAsync(transaction, routing);
    }

    public Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default) =>
        meter.WatchAsync(() => store.WatchAsync(prefix, since, cancellation));

    Task<KeyWatch> IKeyValueStore.WatchKeyAsync(ReadOnlyMemory<byte> key, long since, CancellationToken cancellation) =>
        meter.WatchAsync(() => store.WatchKeyAsync(key, since, cancellation));

    Task<MergedWatch> IKeyValueStore.WatchGroupsAsync(ReadOnlyMemory<byte> prefix, WatchCursor? since, CancellationToken cancellation) =>
        meter.WatchAsync(
            () => store.WatchGroupsAsync(prefix, since, cancellation),
            static merged => merged.Error is null ? merged.Watches[0].Watch : null,
            MergedWatch.Refused);

    private ReadOnlyMemory<byte> Note(ReadOnlyMemory<byte> key)
    {
        meter.OnKey(key);
        return key;
    }
}
