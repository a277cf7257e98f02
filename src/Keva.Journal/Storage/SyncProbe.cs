using System.Diagnostics;

namespace Keva.Journal.Storage;

/// <summary>Measures how long a durable write takes in a directory.</summary>
internal static class SyncProbe
{
    private const int Bytes = 4096;
    private const int MaxWrites = 8;

    /// <summary>
    /// Writes and syncs a small block several times, until the time budget is used up. The last write may overrun the budget.
    /// </summary>
    /// <param name="directory">The directory to write to. Nothing is left there.</param>
    /// <param name="budget">No write begins after this time.</param>
    /// <returns>
    /// The median duration of a write; null if a write failed or none was made. This method does not report a failure, because the node
    /// will report the same problem when it writes its own files.
    /// </returns>
    public static TimeSpan? MedianOf(string directory, TimeSpan budget)
    {
        var path = Path.Combine(directory, "sync-probe.tmp");
        var times = new List<TimeSpan>(MaxWrites);
        try
        {
            using var file = PrivateFile.Open(
                path, new() { Mode = FileMode.Create, Access = FileAccess.Write, BufferSize = 0, Options = FileOptions.DeleteOnClose });
            var block = new byte[Bytes];
            var began = Stopwatch.GetTimestamp();
            while (times.Count < MaxWrites && Stopwatch.GetElapsedTime(began) < budget)
            {
                var started = Stopwatch.GetTimestamp();
                file.Write(block);
                FileSync.Flush(file.SafeFileHandle, path);
                times.Add(Stopwatch.GetElapsedTime(started));
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }

        times.Sort();
        return times.Count == 0 ? null : times[times.Count / 2];
    }
}
