using System.Diagnostics.Metrics;

namespace Keva.Node.Telemetry.Measuring;

/// <summary>
/// Measures how long the journal's transactions take. Each transaction syncs the disk once. Called on the journal's thread.
/// </summary>
internal sealed class JournalLatency(Histogram<double> durations)
{
    private long worst;

    public void Record(TimeSpan duration)
    {
        durations.Record(duration.TotalSeconds);
        if (duration.Ticks > Volatile.Read(ref worst))
        {
            Interlocked.Exchange(ref worst, duration.Ticks);
        }
    }

    /// <summary>Returns the longest duration since the last call. Only one caller may use this.</summary>
    public TimeSpan TakeWorst() => new(Interlocked.Exchange(ref worst, 0));
}
