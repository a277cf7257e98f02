namespace Keva.Node.Placement.Backups;

/// <summary>
/// Limits the speed of a backup, so that the backup does not slow down the requests that the node serves meanwhile. Also decides how long
/// the node waits for a slow client. This class reads no clock: the caller passes in all durations.
/// </summary>
/// <remarks>
/// After each piece of work, the backup pauses for a multiple of the time that the work took. On a busy machine, the same work takes
/// longer, and the pauses grow with it.
/// </remarks>
internal sealed class BackupPace
{
    /// <summary>A shorter pause is not worth starting a timer for, so it is added to the next pause.</summary>
    private static readonly TimeSpan ShortestRest = TimeSpan.FromMilliseconds(10);

    private const int RestsPerWork = 4;

    /// <summary>
    /// While a backup reads from the checkpoint, the checkpoint's write-ahead log grows. To limit that growth, the node disconnects any
    /// client that is too slow. The node's total waiting time for a client is limited. The limit starts at <see cref="Timeout"/>, and
    /// grows by one second each time the client has received this many bytes.
    /// </summary>
    private const long FewestBytesPerSecond = 1 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private TimeSpan owed;
    private TimeSpan waited;
    private long taken;

    /// <summary>How much longer the node will wait for the client, in total.</summary>
    public TimeSpan TimeLeft =>
        TimeSpan.FromSeconds(Math.Max(0, (Timeout - waited).TotalSeconds + ((double)taken / FewestBytesPerSecond)));

    /// <summary>Returns how long to pause after this much work; zero for no pause yet.</summary>
    public TimeSpan Worked(TimeSpan time)
    {
        owed += time * RestsPerWork;
        var rest = owed >= ShortestRest ? owed : TimeSpan.Zero;
        owed -= rest;
        return rest;
    }

    /// <summary>Records how many bytes the client has just received, and how long that took.</summary>
    public void Sent(int bytes, TimeSpan time)
    {
        taken += bytes;
        waited += time;
    }
}
