using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Ranges;

namespace Keva.Node.Services.Usage;

/// <summary>Like <see cref="MeteredStore"/>, for intervals of keys. An interval counts as its first key.</summary>
internal sealed class MeteredRanges(IRangeStore store, RequestMeter meter) : IRangeStore
{
    public Task<KevaFailure?> OpenAsync() => store.OpenAsync();

    public Task<RangeOutcome> RunAsync(
        RangeTransaction transaction, ReadConsistency consistency = ReadConsistency.Linearizable, Patience patience = default)
    {
        foreach (var step in transaction.Then)
        {
            meter.OnKey(step switch
            {
                RangeStep.Get get => get.Keys.Start,
                RangeStep.Put put => put.Key,
                RangeStep.Delete delete => delete.Keys.Start,
                _ => default,
            });
        }

        return store.RunAsync(transaction, consistency, meter.Patience);
    }

    public Task<KeyWatch> WatchAsync(KeyInterval keys, long? since, CancellationToken cancellation) =>
        meter.WatchAsync(() => store.WatchAsync(keys, since, cancellation));

    public Task<RangeOutcome> CompactAsync(long revision) => store.CompactAsync(revision);

    public Task<RangeOutcome> GetWatchProgressAsync() => store.GetWatchProgressAsync();
}
