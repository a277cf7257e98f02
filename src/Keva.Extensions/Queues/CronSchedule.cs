using Cronos;

namespace Keva.Extensions.Queues;

/// <summary>
/// The occurrences of a cron expression in a time zone. If summer time skips the time of a daily job, the job occurs right after the gap.
/// If the time comes twice, the job occurs only at the first.
/// </summary>
internal sealed class CronSchedule
{
    private const int FieldsWithSeconds = 6;

    private readonly CronExpression expression;
    private readonly TimeZoneInfo zone;

    /// <exception cref="ArgumentException">The expression is invalid or never occurs, or the time zone is unknown.</exception>
    public CronSchedule(string cron, string timeZone)
    {
        var fields = cron.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        try
        {
            expression = CronExpression.Parse(cron, fields.Length == FieldsWithSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard);
        }
        catch (FormatException exception)
        {
            throw new ArgumentException($"'{cron}' is no cron expression: {exception.Message}", nameof(cron), exception);
        }

        zone = TimeZoneInfo.TryFindSystemTimeZoneById(timeZone, out var found)
            ? found
            : throw new ArgumentException($"This machine knows no time zone '{timeZone}'. An example is Europe/Berlin.", nameof(timeZone));
        Text = $"{string.Join(' ', fields)} {timeZone}";
        if (NextAfter(DateTimeOffset.UnixEpoch) is null)
        {
            throw new ArgumentException($"'{cron}' never occurs.", nameof(cron));
        }
    }

    /// <summary>Equal for instances that have the same schedule.</summary>
    public string Text { get; }

    public DateTimeOffset? NextAfter(DateTimeOffset time) => expression.GetNextOccurrence(time, zone);

    /// <summary>The latest occurrence after <paramref name="after"/>, up to and including <paramref name="now"/>; null for none.</summary>
    public DateTimeOffset? LatestBetween(DateTimeOffset after, DateTimeOffset now)
    {
        // Look back further and further, so that a long absence does not mean a walk through all missed occurrences.
        for (var span = TimeSpan.FromSeconds(1); ; span *= 2)
        {
            var from = span < now - after ? now - span : after;
            DateTimeOffset? latest = null;
            while (NextAfter(latest ?? from) is { } next && next <= now)
            {
                latest = next;
            }

            if (latest is not null || from == after)
            {
                return latest;
            }
        }
    }
}
