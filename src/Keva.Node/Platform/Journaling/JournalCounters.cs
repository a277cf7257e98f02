using System.Diagnostics;
using Keva.Journal;

namespace Keva.Node.Journaling;

/// <summary>The statistics of a journal that is implemented as an actor. Any thread may read them.</summary>
/// <param name="committed">Called with the duration of each transaction; may be null.</param>
public sealed class JournalCounters(Action<TimeSpan>? committed = null)
{
    private readonly Lock gate = new();
    private JournalStatistics current;

    // When the current request to the database began; zero while there is none.
    private long began;

    public JournalStatistics Current
    {
        get
        {
            lock (gate)
            {
                return current with { BusyFor = began == 0 ? TimeSpan.Zero : Stopwatch.GetElapsedTime(began) };
            }
        }
    }

    internal void Began()
    {
        lock (gate)
        {
            began = Stopwatch.GetTimestamp();
        }
    }

    internal void Ended()
    {
        lock (gate)
        {
            began = 0;
        }
    }

    internal void Handed() => Change(now => now with { QueueDepth = now.QueueDepth + 1 });

    internal void Committed(JournalCommit commit)
    {
        Change(now => now with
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

    internal void Deleted(long rows) => Change(now => now with { RowsDeleted = now.RowsDeleted + rows });

    internal void Stalled(bool isStalled) => Change(now => now with { IsStalled = isStalled });

    private void Change(Func<JournalStatistics, JournalStatistics> change)
    {
        lock (gate)
        {
            current = change(current);
        }
    }
}
