using System.Globalization;

namespace Keva.Client.Queues;

/// <summary>An id begins with the Unix time in nanoseconds. The ids of one process rise, even if its clock does not.</summary>
internal sealed class JobIds
{
    private readonly Lock gate = new();
    private long lastTicks;

    public string Next(DateTimeOffset now, Random random)
    {
        var suffix = random.GetHexString(12, lowercase: true);
        lock (gate)
        {
            lastTicks = Math.Max(lastTicks + 1, (now - DateTimeOffset.UnixEpoch).Ticks);
            return string.Create(CultureInfo.InvariantCulture, $"{lastTicks:D17}00-{suffix}");
        }
    }
}
