namespace Keva.Serf.Swim;

/// <summary>
/// The time that a suspect has to refute the suspicion (Lifeguard, local health aware suspicion). It is long at first, and becomes shorter
/// with each further node that confirms the suspicion.
/// </summary>
internal sealed class Suspicion
{
    private readonly SortedSet<string> accusers = new(StringComparer.Ordinal);
    private readonly TimeSpan min;
    private readonly TimeSpan max;
    private readonly TimeSpan start;
    private ScheduledTimer? timer;

    /// <param name="accuser">
    /// The node that raised the suspicion. If the same node repeats it, that does not count as a confirmation.
    /// </param>
    /// <param name="expectedConfirmations">
    /// How many confirmations reduce the timeout to its minimum; zero if no other node can confirm.
    /// </param>
    /// <param name="min">The minimum timeout.</param>
    /// <param name="max">The timeout without any confirmation.</param>
    /// <param name="start">When the suspicion began.</param>
    public Suspicion(string accuser, int expectedConfirmations, TimeSpan min, TimeSpan max, TimeSpan start)
    {
        accusers.Add(accuser);
        ExpectedConfirmations = expectedConfirmations;
        this.min = min;
        this.max = max;
        this.start = start;
    }

    public int Confirmations => accusers.Count - 1;

    public TimeSpan Deadline => start + Timeout(Confirmations);

    /// <summary>How many confirmations reduce the timeout to its minimum.</summary>
    public int ExpectedConfirmations { get; }

    /// <summary>Whether a confirmation by <paramref name="accuser"/> would shorten the timeout.</summary>
    public bool NeedsConfirmationFrom(string accuser) => Confirmations < ExpectedConfirmations && !accusers.Contains(accuser);

    /// <summary>Adds a confirmation. Returns whether it is new and should be gossiped to other nodes.</summary>
    public bool Confirm(string accuser) => Confirmations < ExpectedConfirmations && accusers.Add(accuser);

    public void Arm(TimerQueue timers, Action onExpired)
    {
        Cancel();
        var remaining = Deadline - timers.Now;
        timer = timers.Schedule(remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero, onExpired);
    }

    public void Cancel() => timer?.Cancel();

    /// <summary>The minimum suspicion timeout in a cluster with the given number of nodes (SWIM, section 4.2).</summary>
    public static TimeSpan MinTimeout(GossipTiming timing, int nodes)
    {
        var scale = Math.Max(1.0, Math.Log10(Math.Max(1, nodes)));
        return timing.SuspicionMultiplier * (Math.Floor(scale * 1_000) / 1_000) * timing.ProbeInterval;
    }

    private TimeSpan Timeout(int confirmations)
    {
        if (ExpectedConfirmations == 0)
        {
            return min;
        }

        var fraction = Math.Log(confirmations + 1) / Math.Log(ExpectedConfirmations + 1);
        var timeout = TimeSpan.FromMilliseconds(Math.Floor((max - fraction * (max - min)).TotalMilliseconds));
        return timeout > min ? timeout : min;
    }
}
