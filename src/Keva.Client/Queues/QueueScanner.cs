using System.Runtime.CompilerServices;

namespace Keva.Client.Queues;

/// <summary>What a worker has found at the head of a queue.</summary>
/// <param name="revision">The scan has seen all changes up to this revision.</param>
internal sealed class QueueScan(long revision)
{
    public long Revision => revision;

    /// <summary>The jobs that are due and unclaimed, oldest first.</summary>
    public IReadOnlyList<ListedJob> Free { get; set; } = [];

    public bool IsEmpty { get; set; } = true;

    /// <summary>When a job may become free, even if the watch reports nothing.</summary>
    public TimeSpan RescanAfter { get; private set; } = TimeSpan.FromSeconds(30);

    public void RescanWithin(TimeSpan time) => RescanAfter = time < RescanAfter ? time : RescanAfter;
}

/// <summary>Finds the oldest free jobs. It reads only the head of the queue, so a backlog costs nothing.</summary>
internal sealed class QueueScanner(WorkerContext context)
{
    // Lists include the values only while the jobs are this small, because other workers will take most of the listed jobs.
    private const int MaxListedValueBytes = 1024;

    private readonly long began = context.Clock.GetTimestamp();
    private readonly Dictionary<string, TimeSpan> skippedUntil = new(StringComparer.Ordinal);
    private bool listsValues;
    private bool hasLoggedInvalidKey;

    private TimeSpan Uptime => context.Clock.GetElapsedTime(began);

    public void Skip(string id, TimeSpan time) => skippedUntil[id] = Uptime + time;

    /// <param name="running">The ids of the jobs that this worker runs.</param>
    public async Task<QueueScan> ScanAsync(int wanted, IEnumerable<string> running, CancellationToken cancellation)
    {
        var taken = new HashSet<string>(running, StringComparer.Ordinal);
        var scan = await ReadClaimsAsync(taken, cancellation).ConfigureAwait(false);
        foreach (var (id, until) in skippedUntil)
        {
            var left = until - Uptime;
            if (left > TimeSpan.Zero)
            {
                taken.Add(id);
                scan.RescanWithin(left);
            }
            else
            {
                skippedUntil.Remove(id);
            }
        }

        // A failed job moves from the first list to the second, so this order misses none. Usually not even the first delayed job is due.
        var ready = await FindFreeAsync(context.Keys.Jobs, firstLimit: wanted).ConfigureAwait(false);
        var delayed = await FindFreeAsync(context.Keys.Delayed, firstLimit: 1).ConfigureAwait(false);
        scan.Free = [.. delayed.Concat(ready).OrderBy(static job => job.SortKey, StringComparer.Ordinal).Take(wanted)];
        listsValues = scan.Free.All(static job => job.Stored.Size <= MaxListedValueBytes);
        return scan;

        async Task<List<ListedJob>> FindFreeAsync(string prefix, int firstLimit)
        {
            var free = new List<ListedJob>();
            var range = new KevaRange { Prefix = prefix, Limit = firstLimit, WithValues = listsValues };
            await foreach (var page in PagesAsync(range, wanted, cancellation).ConfigureAwait(false))
            {
                if (!Collect(page, scan, taken, free) || free.Count >= wanted / 2)
                {
                    break;
                }
            }

            return free;
        }
    }

    private async Task<QueueScan> ReadClaimsAsync(HashSet<string> taken, CancellationToken cancellation)
    {
        QueueScan? scan = null;
        var range = new KevaRange { Prefix = context.Keys.Claims };
        await foreach (var page in PagesAsync(range, range.Limit, cancellation).ConfigureAwait(false))
        {
            scan ??= new QueueScan(page.Revision);
            foreach (var claim in page.Keys)
            {
                taken.Add(claim.Key[range.Prefix.Length..]);

                // A list shows whole seconds.
                scan.RescanWithin((claim.TimeToLive ?? context.Options.ClaimTime) + TimeSpan.FromSeconds(1));
            }
        }

        return scan!;
    }

    /// <summary>Returns false at the first job that is not due.</summary>
    private bool Collect(KevaPage page, QueueScan scan, HashSet<string> taken, List<ListedJob> free)
    {
        var now = context.Clock.GetUtcNow();
        foreach (var job in page.Keys.Select(Parse).OfType<ListedJob>())
        {
            scan.IsEmpty = false;
            if (job.Due > now)
            {
                scan.RescanWithin(job.Due - now);
                return false;
            }

            var isJustClaimed = job.WasClaimed && job.Stored.Revision > scan.Revision;
            if (!isJustClaimed && taken.Add(job.Id))
            {
                free.Add(job);
            }
        }

        return true;
    }

    private ListedJob? Parse(KevaKey key)
    {
        var job = context.Keys.Parse(key);
        if (job is null && !hasLoggedInvalidKey)
        {
            hasLoggedInvalidKey = true;
            context.Log.LogInvalidKey(key.Key);
        }

        return job;
    }

    private async IAsyncEnumerable<KevaPage> PagesAsync(
        KevaRange range, int laterLimit, [EnumeratorCancellation] CancellationToken cancellation)
    {
        KevaPage page;
        do
        {
            page = await context.Client.ListPageAsync(range, cancellation).ConfigureAwait(false);
            yield return page;
            range = range.NextRange(page) with { Limit = laterLimit };
        }
        while (page.Next is not null);
    }
}
