namespace Keva.Node.Backups.Transfer;

/// <summary>
/// Limits the speed of a backup, so that the backup does not slow down the requests that the node serves meanwhile. Also decides how long
/// the node waits for a slow client. This class reads no clock: the caller passes in all durations.
/// </summary>
/// <remarks>
/// After each piece of work, the backup pauses for a multiple of the time that the work took. On a busy machine, the same work takes
/// longer, and the pauses grow with it.
/// </remarks>
internal sealed class BackupThrottle
{
    /// <summary>A shorter pause is not worth starting a timer for, so it is added to the next pause.</summary>
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(10);

    private const int DelayFactor = 4;

    /// <summary>
    /// While a backup reads from the checkpoint, the checkpoint's write-ahead log grows. To limit that growth, the node disconnects any
    /// client that is too slow. The node's total waiting time for a client is limited. The limit starts at <see cref="Timeout"/>, and
    /// grows by one second each time the client has received this many bytes.
    /// </summary>
    private const long MinBytesPerSecond = 1 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private TimeSpan owedDelay;
    private TimeSpan sendTime;
    private long sentBytes;

    /// <summary>How much longer the node will wait for the client, in total.</summary>
    public TimeSpan TimeLeft =>
        TimeSpan.FromSeconds(Math.Max(0, (Timeout - sendTime).TotalSeconds + ((double)sentBytes / MinBytesPerSecond)));

    /// <summary>Returns how long to pause after this much work; zero for no pause yet.</summary>
    public TimeSpan DelayAfter(TimeSpan time)
    {
        owedDelay += time * DelayFactor;
        var delay = owedDelay >= MinDelay ? owedDelay : TimeSpan.Zero;
        owedDelay -= delay;
        return delay;
    }

    /// <summary>Records how many bytes the client has just received, and how long that took.</summary>
    public void OnSent(int bytes, TimeSpan time)
    {
        sentBytes += bytes;
        sendTime += time;
    }
}
