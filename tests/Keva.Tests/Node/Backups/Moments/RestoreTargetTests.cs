using System.Globalization;
using Keva.Node.Backups.Moments;

namespace Keva.Tests.Node.Backups.Moments;

public sealed class RestoreTargetTests
{
    private static readonly DateTimeOffset Now = new(2027, 1, 5, 14, 0, 0, TimeSpan.Zero);

    // One hour ahead of UTC, and two from the last Sunday of March to the last Sunday of October.
    private static readonly TimeZoneInfo Zone = TimeZoneInfo.CreateCustomTimeZone("test", TimeSpan.FromHours(1), "test", "winter", "summer",
    [
        TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
            DateTime.MinValue.Date, DateTime.MaxValue.Date, TimeSpan.FromHours(1), LastSundayOf(3, hour: 2), LastSundayOf(10, hour: 3)),
    ]);

    [Theory]
    [InlineData("10m", "2027-01-05T13:50:00Z")]
    [InlineData(" 10m ago ", "2027-01-05T13:50:00Z")]
    [InlineData("10 minutes ago", "2027-01-05T13:50:00Z")]
    [InlineData("1h30m", "2027-01-05T12:30:00Z")]
    [InlineData("1.5d", "2027-01-04T02:00:00Z")]
    [InlineData("45s", "2027-01-05T13:59:15Z")]
    [InlineData("2027-01-05 14:03", "2027-01-05T13:03:00Z")]
    [InlineData("2026-07-05 9:03:07", "2026-07-05T07:03:07Z")]
    [InlineData("2027-01-05T14:03:07Z", "2027-01-05T14:03:07Z")]
    [InlineData("2027-01-05 14:03:07.412 UTC", "2027-01-05T14:03:07.412Z")]
    [InlineData("2027-01-05 14:03 -05:30", "2027-01-05T19:33:00Z")]
    [InlineData("2027-01-05 14:03+0200", "2027-01-05T12:03:00Z")]
    [InlineData("2026-10-25 02:30 utc+01", "2026-10-25T01:30:00Z")]
    [InlineData("2027-01-05 14:03 UTC+1", "2027-01-05T13:03:00Z")]
    [InlineData("2027-01-05T14:03:07.412345678Z", "2027-01-05T14:03:07.4123456Z")]
    [InlineData("20270105T140307Z", "2027-01-05T14:03:07Z")]
    public void A_time_is_read_as_people_type_it(string text, string expected) =>
        Assert.Equal(new RestoreTarget(Time: DateTimeOffset.Parse(expected, CultureInfo.InvariantCulture)), Parse(text));

    [Fact]
    public void A_plain_number_is_a_revision_and_latest_has_no_limit()
    {
        Assert.Equal(new RestoreTarget(Revision: 512), Parse("512"));
        Assert.Equal(RestoreTarget.Latest, Parse("Latest"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("14:03")]
    [InlineData("2027-01-05")]
    [InlineData("01/05/2027 14:03")]
    [InlineData("2027-01-05 2:03 pm")]
    [InlineData("2027-01-05 14:03 CST")]
    [InlineData("2027-02-30 14:03")]
    [InlineData("2027-01-05 14:03 +15:00")]
    [InlineData("2026-10-25 02:30")]
    [InlineData("2026-03-29 02:30")]
    [InlineData("1M")]
    [InlineData("-10m")]
    [InlineData("-5")]
    [InlineData("999999999d")]
    public void An_ambiguous_or_impossible_time_is_refused(string text) => Assert.Throws<FormatException>(() => Parse(text));

    [Fact]
    public void A_printed_time_is_read_as_the_same_time() =>
        Assert.Equal(Now.AddMilliseconds(7), Parse(Moment.TextOf(Now.AddMilliseconds(7))).Time);

    [Fact]
    public void Each_kind_of_target_is_read_back_from_its_argument() => Assert.All(
        new RestoreTarget[] { RestoreTarget.Latest, new(7), new(Time: Now), new(7, Now.AddMilliseconds(7)) },
        target => Assert.Equal(target, Parse(target.Argument)));

    [Fact]
    public void Without_a_known_zone_only_a_local_time_is_refused()
    {
        Assert.Throws<FormatException>(() => RestoreTarget.Parse("2027-01-05 14:00", Now, zone: null));
        Assert.Equal(Now, RestoreTarget.Parse("2027-01-05 14:00 UTC", Now, zone: null).Time);
        Assert.Equal(Now.AddMinutes(-1), RestoreTarget.Parse("1m", Now, zone: null).Time);
    }

    private static RestoreTarget Parse(string text) => RestoreTarget.Parse(text, Now, Zone);

    private static TimeZoneInfo.TransitionTime LastSundayOf(int month, int hour) =>
        TimeZoneInfo.TransitionTime.CreateFloatingDateRule(DateTime.MinValue.AddHours(hour), month, week: 5, DayOfWeek.Sunday);
}
