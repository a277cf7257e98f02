using System.Globalization;

namespace Keva.Node.Backups.Moments;

/// <summary>
/// The time that a history prints beside a value. A moment's time cannot name a value: a key may change several times within one moment,
/// and each node has its own moments. So the four digits after the milliseconds mark the value's revision within the moment.
/// </summary>
/// <remarks>No mark ends in 0. So a time that was rounded to microseconds has no mark, and never names another revision.</remarks>
internal static class MarkedTime
{
    private const int Marks = 9000;

    /// <param name="saved">The time of a moment that has the revision, in whole milliseconds.</param>
    public static DateTimeOffset Of(DateTimeOffset saved, long revision) => saved.AddTicks(MarkOf(revision));

    /// <summary>A text that <see cref="RestoreTarget.Parse"/> reads as the same time.</summary>
    public static string TextOf(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fffffff 'UTC'", CultureInfo.InvariantCulture);

    public static bool HasMark(DateTimeOffset time) => MarkIn(time) % 10 != 0;

    public static DateTimeOffset WithoutMark(DateTimeOffset time) => time.AddTicks(-MarkIn(time));

    public static bool Names(DateTimeOffset time, long revision) => MarkIn(time) == MarkOf(revision);

    /// <summary>The revisions in this range that have the time's mark, the highest first.</summary>
    public static IEnumerable<long> RevisionsOf(DateTimeOffset time, long after, long upTo)
    {
        var mark = MarkIn(time);
        var remainder = (mark / 10 * 9) + (mark % 10) - 1;
        for (var revision = upTo - ((upTo - remainder + Marks) % Marks); revision > after; revision -= Marks)
        {
            yield return revision;
        }
    }

    /// <summary>The lowest of these revisions, and the highest one. If the revisions jump, a range has far too many to list.</summary>
    public static IEnumerable<long> SampleOf(DateTimeOffset time, long after, long upTo, int lowest) =>
        RevisionsOf(time, after, upTo).Take(1).Union(RevisionsOf(time, after, Math.Min(upTo, after + ((long)lowest * Marks))));

    private static long MarkIn(DateTimeOffset time) => time.UtcTicks % TimeSpan.TicksPerMillisecond;

    private static long MarkOf(long revision)
    {
        var (tens, ones) = Math.DivRem(revision % Marks, 9);
        return (10 * tens) + ones + 1;
    }
}
