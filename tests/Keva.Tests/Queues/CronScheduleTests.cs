using Cronos;
using Keva.Extensions.Queues;

namespace Keva.Tests.Queues;

public sealed class CronScheduleTests
{
    private static readonly DateTimeOffset Year = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Step = TimeSpan.FromMinutes(15);

    private static readonly (TimeZoneInfo Zone, DateTimeOffset Day)[] Changes =
        [.. TimeZoneInfo.GetSystemTimeZones(skipSorting: true).SelectMany(DaysOfChanges, (zone, day) => (zone, day))];

    [Theory]
    [InlineData("0 * * * *", null, 0)]
    [InlineData("0 0 * * *", 0, 0)]
    [InlineData("30 1 * * *", 1, 30)]
    [InlineData("45 2 * * *", 2, 45)]
    [InlineData("30 23 * * *", 23, 30)]
    public void No_change_of_any_zone_loses_or_doubles_a_run(string cron, int? hour, int minute)
    {
        Assert.True(Changes.Length > 50, "the machine lacks time zones");
        foreach (var (zone, day) in Changes)
        {
            var schedule = new CronSchedule(cron, zone.Id);
            var runs = WatchWallClock(zone, day.AddDays(-1), hour, minute).TakeWhile(run => run < day.AddDays(3)).ToArray();
            for (var now = day.AddHours(-3); now < day.AddHours(27); now += Step)
            {
                if (schedule.NextAfter(now) is var next && next != runs.First(run => run > now))
                {
                    Assert.Fail($"{zone.Id}: {now:O} is followed by {next:O}");
                }
            }
        }
    }

    // Instances with the packages of 1.1 leave the zone to Cronos, and may share a schedule with today's.
    [Theory]
    [InlineData("@hourly")]
    [InlineData("@every_minute")]
    [InlineData("@every_second")]
    [InlineData("@daily")]
    [InlineData("0,30 2,3 * * *")]
    [InlineData("30 1-2 * * *")]
    [InlineData("10/20 2 * * *")]
    [InlineData("0 ? * * *")]
    [InlineData("*/20 30 2 * * *")]
    [InlineData("5 30 2 * * THU-SUN")]
    [InlineData("30 2 * 3 0L")]
    public void In_an_ordinary_zone_times_and_offsets_are_those_of_Cronos(string cron)
    {
        var zone = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");
        var expression = CronExpression.Parse(cron, cron.Split(' ').Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
        var schedule = new CronSchedule(cron, zone.Id);

        foreach (var now in DaysOfChanges(zone).SelectMany(day => Enumerable.Range(-8, 24).Select(steps => day + (steps * Step))))
        {
            Assert.All(
                [now, now.AddMilliseconds(-1)],
                time => Assert.Equal($"{expression.GetNextOccurrence(time, zone):O}", $"{schedule.NextAfter(time):O}"));
        }
    }

    [Fact]
    public void Without_a_time_zone_database_the_error_names_the_package_and_no_example()
    {
        var message = Assert.Throws<ArgumentException>(() => ZoneOffsets.Find("Europe/Berlin", _ => null)).Message;

        Assert.Contains("tzdata", message, StringComparison.Ordinal);
        Assert.DoesNotContain("example", message, StringComparison.Ordinal);
    }

    private static IEnumerable<DateTimeOffset> DaysOfChanges(TimeZoneInfo zone) => Enumerable.Range(0, 365)
        .Select(days => Year.AddDays(days))
        .Where(day => zone.GetUtcOffset(day) != zone.GetUtcOffset(day.AddDays(1)));

    /// <summary>A job runs when the wall clock first reaches or passes its time. An hourly job also runs if its time returns.</summary>
    private static IEnumerable<DateTimeOffset> WatchWallClock(TimeZoneInfo zone, DateTimeOffset now, int? hour, int minute)
    {
        for (var unseen = TimeZoneInfo.ConvertTime(now, zone).DateTime; ; now += Step)
        {
            var wall = TimeZoneInfo.ConvertTime(now, zone).DateTime;
            var isDue = hour is null && wall.Minute == minute;
            for (; unseen <= wall; unseen += Step)
            {
                isDue |= unseen.Minute == minute && (hour is null || unseen.Hour == hour);
            }

            if (isDue)
            {
                yield return now;
            }
        }
    }
}
