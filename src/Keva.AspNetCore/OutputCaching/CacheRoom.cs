using System.Diagnostics;
using System.Text;
using Keva.Client;
using Keva.Extensions;

namespace Keva.AspNetCore.OutputCaching;

/// <summary>
/// Keeps the pages of all instances within one limit, because visitors choose how many pages there are. It counts by listing the keys. A
/// shared counter would miss the pages that expire, or that the cluster evicts.
/// </summary>
internal sealed class CacheRoom(KevaClient client, ClusterCircuitBreaker reads, KevaOutputCacheOptions options, long sizeLimit)
{
    public const string Full =
        "The cache has no room now. Its limit is OutputCacheOptions.SizeLimit, and at most a quarter of the nodes' store.max-bytes.";

    // ASP.NET's default limit of 100 MB is more than a small store holds.
    private const int StoreFraction = 4;

    // What a node counts for a key with a time to live, beside its name and its value.
    private const int BytesPerKey = 112;

    private readonly Lock gate = new();
    private readonly PageBudget budget = new(client.Runtime.Clock);
    private Task counting = Task.CompletedTask;

    public static long BytesOf(string key, long valueBytes) => BytesPerKey + Encoding.UTF8.GetByteCount(key) + valueBytes;

    /// <summary>Runs the write if these bytes fit.</summary>
    /// <exception cref="TimeoutException">A long count is still running.</exception>
    public async Task<bool> TryWriteAsync(long bytes, Func<ValueTask<long>> write, CancellationToken cancellation)
    {
        if (!budget.TryTake(bytes))
        {
            await CountIfDueAsync().WaitAsync(options.Timeout, client.Runtime.Clock, cancellation).ConfigureAwait(false);
            if (!budget.TryTake(bytes))
            {
                return false;
            }
        }

        try
        {
            await write().ConfigureAwait(false);
            return true;
        }
        finally
        {
            budget.OnWriteEnded(bytes);
        }
    }

    private Task CountIfDueAsync()
    {
        lock (gate)
        {
            if (counting.IsCompleted)
            {
                counting = budget.TryBeginCount() ? CountAsync() : Task.CompletedTask;
            }

            return counting;
        }
    }

    private async Task CountAsync()
    {
        // Several requests share a count, so it belongs to no trace.
        Activity.Current = null;
        var storeLimit = await reads.CallAsync(ReadStoreLimitAsync).ConfigureAwait(false) ?? long.MaxValue;
        var stored = await SumAsync("pages/").ConfigureAwait(false) + await SumAsync("tags/").ConfigureAwait(false);
        budget.OnCounted(stored, Math.Min(sizeLimit, storeLimit / StoreFraction));
    }

    private async Task<long?> ReadStoreLimitAsync()
    {
        try
        {
            return await client.Operations.ReadStoreLimitAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (KevaException exception) when (!exception.IsTransient)
        {
            // A proxy may pass only the routes for keys.
            return null;
        }
    }

    private async Task<long> SumAsync(string folder)
    {
        var bytes = 0L;
        var range = new KevaRange { Prefix = options.KeyPrefix + folder };
        do
        {
            var page = await reads.CallAsync(() => client.ListPageAsync(range)).ConfigureAwait(false);
            bytes += page.Keys.Sum(key => BytesOf(key.Key, key.Size));
            range = range.NextRange(page);
        }
        while (range.After is not null);

        return bytes;
    }
}
