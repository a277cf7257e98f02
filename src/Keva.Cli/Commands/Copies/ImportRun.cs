using Keva.Client;
using Keva.Client.Json;
using Keva.Client.Requests;

namespace Keva.Cli.Commands.Copies;

/// <summary>
/// Writes the keys from a file to the cluster, using several concurrent requests. If the answer to a request gets lost, the request is sent
/// again. A retry is safe, because it writes the same values again.
/// </summary>
/// <param name="cluster">Sends the requests.</param>
/// <param name="isCreation">Whether to skip keys that already exist in the cluster.</param>
internal sealed class ImportRun(Requester cluster, bool isCreation) : IDisposable
{
    /// <summary>
    /// The maximum number of concurrent requests. More requests would not speed up the import, and would slow down other clients.
    /// </summary>
    private const int Lanes = 4;

    // The maximum number of keys that the import remembers in order to detect duplicates. At this limit, the import waits for all running
    // requests and then forgets the keys.
    private const int MaxRemembered = 100_000;

    private readonly SemaphoreSlim anyFree = new(Lanes);
    private readonly List<Task> underWay = [];

    // The keys whose requests may still be running. If a key appears twice in the file, the second value must not be sent before the first
    // one is written.
    private readonly HashSet<string> remembered = new(StringComparer.Ordinal);
    private readonly SortedSet<long> unfinished = [];
    private readonly Lock gate = new();
    private ImportBatch batch = new(0);
    private long taken;
    private long written;
    private long existing;
    private long longestTaken = -1;

    /// <summary>The number of keys that were set.</summary>
    public long Written => Interlocked.Read(ref written);

    /// <summary>The number of keys that existed already and were not overwritten.</summary>
    public long Existing => Interlocked.Read(ref existing);

    /// <summary>Whether the cluster only checks the keys and sets none.</summary>
    public bool IsTrial { get; init; }

    /// <summary>Called for each key that the cluster refuses, with the reason.</summary>
    public required Action<ImportedEntry, string> Refused { get; init; }

    /// <exception cref="KevaException">The cluster accepts no more keys.</exception>
    public async Task AddAsync(ImportedEntry entry, CancellationToken cancellation)
    {
        if (remembered.Count >= MaxRemembered || !remembered.Add(entry.Key))
        {
            await FlushAsync(cancellation);
            remembered.Add(entry.Key);
        }

        if (IsTrial && entry.Value.Length <= Interlocked.Read(ref longestTaken))
        {
            // The cluster has already accepted a value that was at least as long as this one. So this value would pass the size check too,
            // and the dry run need not send it.
            entry = entry with { Value = [] };
        }

        if (batch.Entries.Count == 0)
        {
            batch = new ImportBatch(taken);
        }

        if (!batch.TryAdd(entry))
        {
            await SendAsync(cancellation);
            batch.TryAdd(entry);
        }

        taken++;
    }

    /// <summary>Skips the next key of the file.</summary>
    public void PassOver() => taken++;

    /// <summary>Waits until all added keys are written.</summary>
    /// <exception cref="KevaException">The cluster accepts no more keys.</exception>
    public async Task FlushAsync(CancellationToken cancellation)
    {
        await SendAsync(cancellation);
        await Task.WhenAll(underWay);
        underWay.Clear();
        remembered.Clear();
    }

    /// <summary>Ends a failed import: waits for the running requests.</summary>
    /// <returns>How many keys at the beginning of the file are known to have been processed.</returns>
    public async Task<long> EndAsync()
    {
        // The reason for the failure has been printed already.
        await Task.WhenAll(underWay).ContinueWith(static _ => { }, TaskScheduler.Default);
        lock (gate)
        {
            return unfinished.Count > 0 ? unfinished.Min : batch.Entries.Count > 0 ? batch.First : taken;
        }
    }

    public void Dispose() => anyFree.Dispose();

    private async Task SendAsync(CancellationToken cancellation)
    {
        var full = batch;
        lock (gate)
        {
            if (full.Entries.Count > 0)
            {
                unfinished.Add(full.First);
            }

            batch = new ImportBatch(taken);
        }

        if (full.Entries.Count == 0)
        {
            return;
        }

        await anyFree.WaitAsync(cancellation);
        underWay.RemoveAll(task => task.IsCompletedSuccessfully);
        if (underWay.Find(task => task.IsCompleted) is { } failed)
        {
            await failed;
        }

        underWay.Add(WriteAsync(full, cancellation));
    }

    private async Task WriteAsync(ImportBatch full, CancellationToken cancellation)
    {
        try
        {
            await WriteAsync(full.Entries, cancellation);
            lock (gate)
            {
                unfinished.Remove(full.First);
            }
        }
        finally
        {
            anyFree.Release();
        }
    }

    /// <summary>
    /// Sets all keys in one transaction, except for existing keys that must not be overwritten. If the cluster refuses the transaction,
    /// sets the keys one by one.
    /// </summary>
    private async Task WriteAsync(IReadOnlyList<ImportedEntry> entries, CancellationToken cancellation)
    {
        try
        {
            while (entries.Count > 0)
            {
                var absent = await TransactAsync(entries, cancellation);
                if (absent is null)
                {
                    Note(entries);
                    return;
                }

                Interlocked.Add(ref existing, entries.Count - absent.Count);
                entries = absent;
            }
        }
        catch (KevaException exception) when (exception.Code is "bad_request" or "key_too_large" or "value_too_large")
        {
            if (entries.Count == 1)
            {
                Refused(entries[0], exception.Message);
                return;
            }

            foreach (var entry in entries)
            {
                await WriteAsync([entry], cancellation);
            }
        }
    }

    private void Note(IReadOnlyList<ImportedEntry> taken)
    {
        lock (gate)
        {
            longestTaken = Math.Max(longestTaken, taken.Max(entry => entry.Value.Length));
            written += IsTrial ? 0 : taken.Count;
        }
    }

    /// <summary>
    /// Sends a transaction. Returns null if it has set the keys. If some keys exist and must not be overwritten, the transaction sets
    /// nothing, and this method returns the keys that do not exist yet.
    /// </summary>
    private async Task<IReadOnlyList<ImportedEntry>?> TransactAsync(IReadOnlyList<ImportedEntry> entries, CancellationToken cancellation)
    {
        var request = new NodeRequest("transact", HttpMethod.Post, "/v1/storage/txn")
        {
            Body = ImportBatch.BodyOf(entries, isCreation, IsTrial),
            IsJson = true,
        };
        var result = KevaJson.Read((await cluster.AskAsync(request, cancellation)).Body.Span, KevaJson.Default.TransactedMessage);
        return IsTrial || result.Succeeded
            ? null
            : [.. result.Results.Zip(entries).Where(pair => pair.First.Code is not null).Select(pair => pair.Second)];
    }
}
