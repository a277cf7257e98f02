using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store.Batches;
using Keva.Store.Commands;

namespace Keva.Node.Services.Usage;

/// <summary>Wraps the store, and shows a client's keys and watches to its meter.</summary>
internal sealed class MeteredStore(IKeyStore store, RequestMeter meter) : IKeyStore
{
    public ClusterView View => store.View;

    public Task<WriteOutcome> WriteAsync(WriteRequest request)
    {
        switch (request.Command)
        {
            case SetCommand set:
                meter.OnKey(set.Key);
                break;
            case DeleteCommand delete:
                meter.OnKey(delete.Key);
                break;
            case Transaction calls when request.Atomicity != Atomicity.Always:
                NoteEachKey(calls);
                break;
            case Transaction transaction:
                NoteKeys(transaction);
                break;
            case WriteBatch batch:
                NoteKeys(batch);
                break;
        }

        return store.WriteAsync(request with { Patience = meter.Patience });
    }

    public Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable)
    {
        meter.OnKey(key);
        return store.GetAsync(key, consistency);
    }

    public Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable)
    {
        meter.OnKey(range.Prefix);
        return store.ListAsync(range, consistency);
    }

    public Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default) =>
        meter.WatchAsync(() => store.WatchAsync(prefix, since, cancellation));

    public Task<KeyWatch> WatchKeyAsync(ReadOnlyMemory<byte> key, long since, CancellationToken cancellation) =>
        meter.WatchAsync(() => store.WatchKeyAsync(key, since, cancellation));

    /// <summary>Each step is a call of its own, so a key counts as often as it appears.</summary>
    private void NoteEachKey(Transaction calls)
    {
        if (!meter.WantsAllKeys)
        {
            meter.OnKey(calls.FirstKey);
            return;
        }

        foreach (var step in calls.Then)
        {
            meter.OnKey(step.Key);
        }
    }

    private void NoteKeys(WriteBatch batch)
    {
        if (!meter.WantsAllKeys)
        {
            meter.OnKey(batch.FirstKey);
            return;
        }

        foreach (var call in batch.WantedCalls)
        {
            NoteKeys(call);
        }
    }

    private void NoteKeys(Transaction transaction)
    {
        var first = transaction.FirstKey;
        meter.OnKey(first);
        if (!meter.WantsAllKeys)
        {
            return;
        }

        foreach (var step in transaction.Then)
        {
            if (!step.Key.Span.SequenceEqual(first.Span))
            {
                meter.OnKey(step.Key);
            }
        }
    }
}
