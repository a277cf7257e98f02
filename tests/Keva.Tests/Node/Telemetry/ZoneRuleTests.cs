using Keva.Node.Telemetry.Warnings;
using Keva.Tests.Node.Health;

namespace Keva.Tests.Node.Telemetry;

public sealed class ZoneRuleTests
{
    [Theory]
    [InlineData("aaabc", true)]
    [InlineData("aabc", true)]
    [InlineData("aabbc", false)]
    [InlineData("abc", false)]
    [InlineData("aab", false)]
    public void With_three_or_more_zones_a_zone_with_half_of_the_voters_raises_a_warning(string zones, bool warns)
    {
        var (rule, view) = (new ZoneRule(), new ClusterHealthModel(zones.Length).View);
        view = view with { Members = [.. view.Members.Zip(zones, (member, zone) => member with { Zone = $"{zone}" })] };
        var measurements = WarningRuleTests.Healthy with { View = view };

        Assert.Null(rule.Evaluate(measurements));
        Assert.Equal(warns, rule.Evaluate(measurements with { Now = measurements.Now + TimeSpan.FromMinutes(1) }) is not null);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("xb", false)]
    [InlineData("xy", true)]
    public void Leader_zones_without_any_member_raise_a_warning(string leaderZones, bool warns)
    {
        var (rule, view) = (new LeaderZoneRule([.. leaderZones.Select(zone => $"{zone}")]), new ClusterHealthModel(3).View);
        view = view with { Members = [.. view.Members.Zip("abc", (member, zone) => member with { Zone = $"{zone}" })] };
        var measurements = WarningRuleTests.Healthy with { View = view };

        Assert.Null(rule.Evaluate(measurements));
        Assert.Equal(warns, rule.Evaluate(measurements with { Now = measurements.Now + TimeSpan.FromMinutes(1) }) is not null);
    }
}
