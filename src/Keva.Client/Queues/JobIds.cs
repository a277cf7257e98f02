using System.Globalization;

namespace Keva.Client.Queues;

/// <summary>An id begins with the Unix time in nanoseconds. The ids of one process rise, even if its clock does not.</summary>
internal sealed class JobIds
{
    private const int TimeDigits = 19;
    private const int RandomDigits = 12;

    private readonly Lock gate = new();
    private long lastTicks;

    /// <summary>Adds the job's first due time to a new id, so that the id alone leads to the job's key.</summary>
    /// <param name="due">The Unix time in milliseconds; 0 for a job without a delay.</param>
    public static string WithDue(string id, long due) => string.Create(CultureInfo.InvariantCulture, $"{id}-t{due}");

    /// <summary>Returns null if the id has another form, as when another program has chosen it.</summary>
    public static long? DueOf(string id)
    {
        // The form is TIME-RANDOM-tDUE, up to the first dot.
        var parts = id.Split('.')[0].Split('-');
        if (parts.Length != 3 || parts[0].Length != TimeDigits || parts[1].Length != RandomDigits || !parts[2].StartsWith('t'))
        {
            return null;
        }

        return long.TryParse(parts[2].AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out var due) ? due : null;
    }

    public string Next(DateTimeOffset now, Random random)
    {
        var suffix = random.GetHexString(RandomDigits, lowercase: true);
        lock (gate)
        {
            lastTicks = Math.Max(lastTicks + 1, (now - DateTimeOffset.UnixEpoch).Ticks);
            return string.Create(CultureInfo.InvariantCulture, $"{lastTicks:D17}00-{suffix}");
        }
    }
}
