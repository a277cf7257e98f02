using System.Globalization;

namespace Keva.Cli.Commands.Verification;

/// <summary>Converts timestamps of a run's clock to times that people and programs can read.</summary>
/// <param name="clock">The clock of the run.</param>
/// <param name="isLocal">
/// Whether to format times in this machine's time zone, without a date. If false, times are in UTC and include the date, like the times of
/// cluster events.
/// </param>
internal sealed class RunClock(TimeProvider clock, bool isLocal)
{
    private readonly DateTimeOffset time = clock.GetUtcNow();
    private readonly long timestamp = clock.GetTimestamp();

    public DateTime UtcOf(long moment) => (time + clock.GetElapsedTime(timestamp, moment)).UtcDateTime;

    public TimeSpan Elapsed(long began, long ended) => clock.GetElapsedTime(began, ended);

    public string TextOf(long moment) => TextOf(moment, "fff");

    /// <summary>Returns the time with microseconds, precise enough to show the order of individual requests.</summary>
    public string ExactTextOf(long moment) => TextOf(moment, "ffffff");

    /// <summary>Returns a length of time, such as <c>2h 5m</c>, <c>1m 4s</c> or <c>0.8 s</c>.</summary>
    public static string TextOf(TimeSpan length) => length switch
    {
        { TotalSeconds: < 60 } => string.Create(CultureInfo.InvariantCulture, $"{length.TotalSeconds:0.0} s"),
        { TotalHours: < 1 } => string.Create(CultureInfo.InvariantCulture, $"{length.Minutes}m {length.Seconds}s"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{(long)length.TotalHours}h {length.Minutes}m"),
    };

    private string TextOf(long moment, string fraction) => isLocal
        ? UtcOf(moment).ToLocalTime().ToString($"HH:mm:ss.{fraction}", CultureInfo.InvariantCulture)
        : UtcOf(moment).ToString($"yyyy-MM-ddTHH:mm:ss.{fraction}Z", CultureInfo.InvariantCulture);
}
