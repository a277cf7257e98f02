namespace Keva.Client.Queues;

/// <summary>
/// Chooses the job that a worker tries to claim next. If all workers took the oldest job, all but one would lose each race. So after a
/// lost race, a worker begins at a random place near the head of the queue, and takes the jobs from there in order. The more races it
/// loses, the further it goes from the head. Without races, jobs begin in exact order.
/// </summary>
internal sealed class JobPicker(TimeProvider clock, Random random)
{
    private const int MinJobs = 32;
    private const int MaxOffset = 256;

    // About one start in this many is at the head, so that the oldest job does not starve.
    private const int HeadShare = 8;

    // After this time, other workers have probably changed the queue, or a delayed job is due.
    private static readonly TimeSpan ListLifetime = TimeSpan.FromSeconds(1);

    private Queue<ListedJob> candidates = new();
    private long listedAt;
    private int offsetRange;
    private bool hasLostRace;

    /// <summary>How many free jobs the next list should have.</summary>
    public int Wanted => MinJobs + offsetRange;

    /// <param name="jobs">The free jobs, oldest first.</param>
    public void Refill(IReadOnlyList<ListedJob> jobs)
    {
        offsetRange = hasLostRace ? offsetRange : offsetRange / 2;
        hasLostRace = false;
        listedAt = clock.GetTimestamp();
        var start = random.Next(HeadShare) == 0 ? 0 : random.Next(Math.Min(jobs.Count, offsetRange));
        candidates = new Queue<ListedJob>(jobs.Skip(start));
    }

    /// <summary>Returns null if the worker must list the jobs again.</summary>
    public ListedJob? Take() => clock.GetElapsedTime(listedAt) < ListLifetime && candidates.TryDequeue(out var job) ? job : null;

    /// <summary>The winner will also take the following jobs, so the rest of the list is useless.</summary>
    public void OnLostRace()
    {
        candidates.Clear();
        hasLostRace = true;
        offsetRange = Math.Clamp(offsetRange * 4, 4, MaxOffset);
    }
}
