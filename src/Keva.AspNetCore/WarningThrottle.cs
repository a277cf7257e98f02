namespace Keva.AspNetCore;

/// <summary>Lets a problem that concerns every request into the log once a minute. Any thread may use this class.</summary>
internal sealed class WarningThrottle
{
    private const long MillisecondsBetweenWarnings = 60_000;

    private long nextWarning;

    public bool TryWarn()
    {
        var (now, due) = (Environment.TickCount64, Volatile.Read(ref nextWarning));
        return now >= due && Interlocked.CompareExchange(ref nextWarning, now + MillisecondsBetweenWarnings, due) == due;
    }
}
