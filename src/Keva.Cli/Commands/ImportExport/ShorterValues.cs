using Keva.Client;
using Keva.Client.Requests;

namespace Keva.Cli.Commands.ImportExport;

/// <summary>Makes room for an import that has met a quota or a full store, by writing the values that replace longer ones.</summary>
internal static class ShorterValues
{
    private const int ConcurrentReads = 64;

    /// <summary>Returns whether any value was written.</summary>
    /// <param name="entries">The keys that the import has yet to write.</param>
    /// <exception cref="KevaException">The cluster does not serve.</exception>
    public static async Task<bool> WriteAsync(Requester cluster, IAsyncEnumerable<ImportedEntry> entries, CancellationToken cancellation)
    {
        await using var client = new KevaClient(cluster);

        // The import itself reports the keys that the cluster refuses.
        using var run = new ImportRun(cluster, isConditional: false) { Refused = static (_, _) => { } };
        try
        {
            var readable = entries.Where(entry => entry is { Problem: null, HasExpired: false, Bytes: null });
            await foreach (var chunk in readable.Chunk(ConcurrentReads).WithCancellation(cancellation))
            {
                var lengths = await Task.WhenAll(chunk.Select(entry => ReadLengthAsync(client, entry.Key, cancellation)));
                foreach (var entry in chunk.Where((entry, at) => entry.Value.Length < lengths[at]))
                {
                    await run.AddAsync(entry, cancellation);
                }
            }

            await run.FlushAsync(cancellation);
        }
        finally
        {
            await run.AbortAsync();
        }

        return run.Written > 0;
    }

    /// <summary>Returns 0 if the key does not exist, or is invalid.</summary>
    private static async Task<int> ReadLengthAsync(KevaClient client, string key, CancellationToken cancellation)
    {
        try
        {
            var present = await client.GetAsync(key, cancellation);
            return present?.Value.Length ?? 0;
        }
        catch (Exception refusal) when (refusal is ArgumentException or KevaException { IsTransient: false })
        {
            return 0;
        }
    }
}
