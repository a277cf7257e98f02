using System.Diagnostics;
using Keva.Journal;

namespace Keva.Node.Journaling;

/// <summary>The statistics of a journal that is implemented as an actor. Any thread may read them.</summary>
/// <param name="committed">Called with the duration of each transaction; may be null.</param>
internal sealed class JournalCounters(Action<TimeSpan>? committed = null)
{
    private readonly Lock gate = new();
    private JournalStatistics current;

    // When the current request to the database began; zero while there is none.
    private long startedAt;

    public JournalStatistics Current
    {
        get
        {
            lock (gate)
            {
                return current with { BusyFor = startedAt == 0 ? TimeSpan.Zero : Stopwatch.GetElapsedTime(startedAt) };
            }
        }
    }

    internal void RequestStarted()
    {
        lock (gate)
        {
            startedAt = Stopwatch.GetTimestamp();
        }
    }

    internal void RequestEnded()
    {
        lock (gate)
        {
            startedAt = 0;
        }
    }

    internal void Enqueued() => Update(now => now with { QueueDepth = now.QueueDepth + 1 });

    internal void Committed(JournalCommit commit)
    {
        Update(now => now with
        {
            QueueDepth = now.QueueDepth - commit.Writes,
            Commits = now.Commits + 1,
            Writes = now.Writes + commit.Writes,
            Rows = now.Rows + commit.Rows,
            PayloadBytes = now.PayloadBytes + commit.PayloadBytes,
            LastCommitDuration = commit.Duration,
        });
        committed?.Invoke(commit.Duration);
    }

    internal void Deleted(long rows) => Update(now => now with { RowsDeleted = now.RowsDeleted + rows });

    internal void Stalled(bool isStalled) => Update(now => now with { IsStalled = isStalled });

    private void Update(Func<JournalStatistics, JournalStatistics> change)
    {
        lock (gate)
        {
            current = change(current);
        }
    }
}
