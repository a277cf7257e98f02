namespace Keva.Cli.Commands.Verification;

/// <summary>Records the failures of nodes. For each failure, it also records the longest time in which no write was acknowledged.</summary>
/// <param name="ticksPerSecond">The frequency of the run's clock.</param>
internal sealed class OutageLog(long ticksPerSecond)
{
    /// <summary>
    /// The maximum number of failures that are stored. In a run of several days, any further failures are only counted.
    /// </summary>
    public const int MaxOutages = 1000;

    // A pause is a period in which no write was acknowledged. Pauses shorter than this are normal, so they are never attributed to a
    // failure.
    private readonly long minPause = ticksPerSecond / 20;

    // How long pauses are remembered. A hung node is noticed only when a request times out, which can be long after the pause began.
    private readonly long memory = 30 * ticksPerSecond;

    // A pause that begins up to this long after a failure is still attributed to that failure. The last writes before a failure may be
    // acknowledged slightly after the first request has failed.
    private readonly long slack = ticksPerSecond;

    private readonly List<NodeOutage> failures = [];
    private readonly Queue<WritePause> recent = new();

    /// <summary>How many failures there were.</summary>
    public int Count { get; private set; }

    /// <summary>The failures in the order in which they were noticed, up to <see cref="MaxOutages"/>.</summary>
    public IReadOnlyList<NodeOutage> Failures => failures;

    public WritePause Longest { get; private set; }

    /// <summary>Whether <see cref="Longest"/> lasted until the run ended. The whole pause may have been longer.</summary>
    public bool IsLongestUnfinished { get; private set; }

    /// <summary>Adds a pause that lasted until the run ended.</summary>
    public void AddUnfinished(WritePause pause)
    {
        IsLongestUnfinished |= pause.Length > Longest.Length;
        Add(pause);
    }

    public void Add(NodeOutage failure)
    {
        Count++;
        failure.LongestPause = recent.Where(pause => MayBeCausedBy(pause, failure)).Select(pause => pause.Length).DefaultIfEmpty().Max();
        if (failures.Count < MaxOutages)
        {
            failures.Add(failure);
        }
    }

    public void Add(WritePause pause)
    {
        Longest = pause.Length > Longest.Length ? pause : Longest;
        if (pause.Length < minPause)
        {
            return;
        }

        recent.Enqueue(pause);
        while (recent.Peek().Ended < pause.Ended - memory)
        {
            recent.Dequeue();
        }

        foreach (var failure in failures.Where(failure => MayBeCausedBy(pause, failure)))
        {
            failure.LongestPause = Math.Max(failure.LongestPause, pause.Length);
        }
    }

    /// <summary>Whether the failure could have caused the pause: the failure began during the pause, or just before it.</summary>
    private bool MayBeCausedBy(WritePause pause, NodeOutage failure) =>
        failure.Began <= pause.Ended && failure.Began >= pause.Began - slack;
}
