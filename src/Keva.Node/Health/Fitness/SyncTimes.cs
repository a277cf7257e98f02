using Keva.Journal;

namespace Keva.Node.Health.Fitness;

/// <summary>Samples how long the journal's transactions take. The median ignores a single slow transaction.</summary>
internal sealed class SyncTimes
{
    private const int MaxSamples = 5;

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly Queue<(TimeSpan At, TimeSpan Took)> samples = new();
    private long commits;

    /// <summary>Returns the median of the latest samples; zero if the journal is idle.</summary>
    public TimeSpan Sample(JournalStatistics journal, TimeSpan now)
    {
        if (journal.Commits != commits)
        {
            commits = journal.Commits;
            samples.Enqueue((now, journal.LastCommitDuration));
        }

        while (samples.TryPeek(out var oldest) && (samples.Count > MaxSamples || now - oldest.At > Lifetime))
        {
            samples.Dequeue();
        }

        return samples.Select(sample => sample.Took).Order().ElementAtOrDefault((samples.Count - 1) / 2);
    }
}
