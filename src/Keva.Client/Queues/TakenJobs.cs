namespace Keva.Client.Queues;

/// <summary>The jobs that a worker runs, or leaves alone for a while. Any thread may use this class.</summary>
internal sealed class TakenJobs(TimeProvider clock)
{
    /// <summary>Usually enough time for the watch to report what has become of a job.</summary>
    public static readonly TimeSpan SettleTime = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private readonly long began = clock.GetTimestamp();
    private readonly HashSet<string> runningIds = new(StringComparer.Ordinal);

    // By key, because a job's next attempt has the same id, and need not wait.
    private readonly Dictionary<string, TimeSpan> skippedUntil = new(StringComparer.Ordinal);
    private readonly HashSet<string> lackingRoom = new(StringComparer.Ordinal);

    /// <summary>Whether the worker skips jobs because the store was full.</summary>
    public bool WaitsForRoom
    {
        get
        {
            lock (gate)
            {
                return lackingRoom.Count > 0;
            }
        }
    }

    private TimeSpan Uptime => clock.GetElapsedTime(began);

    /// <summary>Zero if the worker may try the job now, and <see cref="TimeSpan.MaxValue"/> while the worker runs it.</summary>
    public TimeSpan WaitFor(ListedJob job)
    {
        lock (gate)
        {
            var left = skippedUntil.GetValueOrDefault(job.Stored.Key) - Uptime;
            return runningIds.Contains(job.Id) ? TimeSpan.MaxValue : TimeSpan.FromTicks(Math.Max(0, left.Ticks));
        }
    }

    public bool TryBegin(ListedJob job)
    {
        lock (gate)
        {
            return WaitFor(job) == TimeSpan.Zero && runningIds.Add(job.Id);
        }
    }

    public void End(ListedJob job, TimeSpan skipFor, bool lacksRoom = false)
    {
        lock (gate)
        {
            runningIds.Remove(job.Id);
            Skip(job, skipFor);
            if (lacksRoom)
            {
                lackingRoom.Add(job.Stored.Key);
            }
        }
    }

    public void OnRoom()
    {
        lock (gate)
        {
            foreach (var key in lackingRoom)
            {
                skippedUntil.Remove(key);
            }

            lackingRoom.Clear();
        }
    }

    public void Skip(ListedJob job, TimeSpan time)
    {
        lock (gate)
        {
            var until = Uptime + (time > SettleTime ? time : SettleTime);
            skippedUntil[job.Stored.Key] = TimeSpan.FromTicks(Math.Max(until.Ticks, skippedUntil.GetValueOrDefault(job.Stored.Key).Ticks));
        }
    }

    public void ForgetEndedSkips()
    {
        lock (gate)
        {
            var now = Uptime;
            foreach (var (key, _) in skippedUntil.Where(skip => skip.Value <= now))
            {
                lackingRoom.Remove(key);
                skippedUntil.Remove(key);
            }
        }
    }
}
