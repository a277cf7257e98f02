using System.Text;

namespace Keva.Client.Queues;

/// <summary>
/// A worker's copy of the first jobs of a queue, and of all claims. Lists fill it, and the changes from a watch keep it current. The copy
/// may lag behind, which is safe: a claim succeeds only if the job still has the revision in the copy.
/// </summary>
/// <param name="revision">The lists have seen all changes up to this revision.</param>
internal sealed class QueueHead(QueueKeys keys, long revision)
{
    private const int MaxAddedJobs = 512;

    // Beyond this many jobs, the copy keeps only small values.
    private const int MaxLargeValues = 16;

    private readonly Dictionary<string, ListedJob> jobs = new(StringComparer.Ordinal);
    private readonly HashSet<string> claimedIds = new(StringComparer.Ordinal);

    // For each folder that has more keys than the lists have shown: the last listed key.
    private readonly Dictionary<string, byte[]> ends = new(StringComparer.Ordinal);
    private int listedJobs;

    public long Revision => revision;

    public bool IsEmpty => jobs.Count == 0 && ends.Count == 0;

    /// <summary>Whether jobs have arrived faster than the workers take them. A new list then replaces the copy.</summary>
    public bool IsOverfull => jobs.Count > listedJobs + MaxAddedJobs;

    public IEnumerable<ListedJob> Unclaimed => jobs.Values.Where(job => !IsClaimed(job));

    /// <summary>The folders that have jobs behind the end of the copy.</summary>
    public IEnumerable<string> LongerFolders => ends.Keys;

    public bool IsClaimed(ListedJob job) => claimedIds.Contains(job.Id);

    public void AddClaim(KevaKey claim) => claimedIds.Add(claim.Key[keys.Claims.Length..]);

    public void Add(ListedJob job)
    {
        jobs[job.Stored.Key] = job;
        listedJobs++;
    }

    /// <summary>Notes that the list of this folder has stopped at this page.</summary>
    public void EndAt(string folder, KevaPage page)
    {
        if (page.Next is { } last)
        {
            ends[folder] = page.NextBytes ?? Encoding.UTF8.GetBytes(last);
        }
    }

    /// <summary>
    /// Returns the job that only seems free, or null. A transaction changes a job and its claim together, but the two changes arrive one
    /// after the other.
    /// </summary>
    public ListedJob? Apply(QueueChange change)
    {
        var stored = change.Stored;
        if (stored.Revision <= revision)
        {
            return null;
        }

        if (stored.Key.StartsWith(keys.Claims, StringComparison.Ordinal))
        {
            return ApplyToClaim(stored.Key[keys.Claims.Length..], change.IsSet);
        }

        var known = jobs.GetValueOrDefault(stored.Key);
        if (!IsCopied(stored.Key) || known?.Stored.Revision > stored.Revision)
        {
            return null;
        }

        // A deletion can have the revision of the job's last write, because one transaction empties a large job and deletes it.
        if (!change.IsSet)
        {
            jobs.Remove(stored.Key);
            return null;
        }

        if (known?.Stored.Revision == stored.Revision)
        {
            return null;
        }

        var keepsValue = jobs.Count < MaxLargeValues || stored.Size <= ListedJob.MaxSmallBytes;
        var job = keys.Parse(stored with { Version = (known?.Stored.Version ?? 0) + 1, Value = keepsValue ? stored.Value : default });
        if (job is not null)
        {
            jobs[stored.Key] = job;
        }

        return job is { WasClaimed: true } ? job : null;
    }

    private ListedJob? ApplyToClaim(string id, bool isSet)
    {
        if (isSet)
        {
            claimedIds.Add(id);
            return null;
        }

        claimedIds.Remove(id);
        return jobs.Values.FirstOrDefault(job => job.WasClaimed && job.Id == id);
    }

    private bool IsCopied(string key)
    {
        var folder = key.StartsWith(keys.Jobs, StringComparison.Ordinal) ? keys.Jobs : keys.Delayed;
        return key.StartsWith(folder, StringComparison.Ordinal)
            && (!ends.TryGetValue(folder, out var end) || Encoding.UTF8.GetBytes(key).AsSpan().SequenceCompareTo(end) <= 0);
    }
}
