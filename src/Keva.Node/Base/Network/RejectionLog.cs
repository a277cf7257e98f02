using Microsoft.Extensions.Logging;

namespace Keva.Node.Base.Network;

/// <summary>
/// Logs which connections were rejected and why. Each reason is logged at most once a minute. Without this limit, a rejected node that
/// keeps retrying, or a client that floods the port, would flood the log. Thread-safe.
/// </summary>
internal sealed class RejectionLog(ILogger logger, TimeProvider clock)
{
    private const int MaxReasons = 10;
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly HashSet<string> logged = new(StringComparer.Ordinal);
    private long periodStart = clock.GetTimestamp();
    private int suppressed;

    public void Add(string remoteEndPoint, string reason)
    {
        int before;
        lock (gate)
        {
            before = TakeSuppressedCount();
            if (logged.Count >= MaxReasons || !logged.Add(reason))
            {
                suppressed++;
                return;
            }
        }

        if (before > 0)
        {
            NodeLog.ConnectionsRejected(logger, before);
        }

        NodeLog.ConnectionRejected(logger, remoteEndPoint, reason);
    }

    // If a new rate-limiting period has begun, returns the number of rejections that were not logged in the previous period. The first
    // rejection of a new period is always logged, so its log line can report this number.
    private int TakeSuppressedCount()
    {
        var now = clock.GetTimestamp();
        if (clock.GetElapsedTime(periodStart, now) < Period)
        {
            return 0;
        }

        periodStart = now;
        logged.Clear();
        var taken = suppressed;
        suppressed = 0;
        return taken;
    }
}
