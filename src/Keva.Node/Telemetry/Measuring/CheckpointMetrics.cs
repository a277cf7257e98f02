using System.Diagnostics.Metrics;
using Keva.Journal;

namespace Keva.Node.Telemetry.Measuring;

/// <summary>Statistics of all checkpoint stores of a node. Thread-safe.</summary>
internal sealed class CheckpointMetrics(Histogram<double> durations, TimeProvider clock)
{
    private readonly long startedAt = clock.GetTimestamp();
    private long writtenAt;
    private long writtenKeys;
    private long failures;
    private long consecutiveFailures;
    private volatile string? damage;

    /// <summary>The number of passes (writes of the changed keys to the checkpoint) that failed.</summary>
    public long Failures => Interlocked.Read(ref failures);

    /// <summary>The number of failed passes since the last successful pass of the same store.</summary>
    public long ConsecutiveFailures => Interlocked.Read(ref consecutiveFailures);

    /// <summary>Why the checkpoint cannot be read; null if no read has found damage.</summary>
    public string? Damage => damage;

    public long WrittenKeys => Interlocked.Read(ref writtenKeys);

    /// <summary>Time since the last successful pass, or since the start.</summary>
    public TimeSpan Age => clock.GetElapsedTime(Interlocked.Read(ref writtenAt) is var at and > 0 ? at : startedAt);

    /// <summary>The present time, to be passed to <see cref="RecordWrite"/>.</summary>
    public long Timestamp() => clock.GetTimestamp();

    /// <summary>
    /// Called when reading the checkpoint fails. If the cause is a damaged checkpoint, stores the problem in <see cref="Damage"/>.
    /// </summary>
    public void RecordReadFailure(StorageProblem? problem)
    {
        if (problem is { IsDamage: true })
        {
            damage = problem.Message;
        }
    }

    /// <summary>A store that had failed this often in a row works again, or is gone.</summary>
    public void ResetFailures(long count) => Interlocked.Add(ref consecutiveFailures, -count);

    public void RecordWrite(long began, int keys, bool isDurable)
    {
        var now = clock.GetTimestamp();
        durations.Record(clock.GetElapsedTime(began, now).TotalSeconds);
        if (isDurable)
        {
            Interlocked.Exchange(ref writtenAt, now);
            Interlocked.Add(ref writtenKeys, keys);
        }
        else
        {
            Interlocked.Increment(ref failures);
            Interlocked.Increment(ref consecutiveFailures);
        }
    }
}
