using Keva.Simulator.PlantedBugs;
using Keva.Simulator.Runs;
using Keva.Simulator.Situations;
using Keva.Simulator.World;

namespace Keva.Simulator.Tests;

public sealed class PlantedBugTests
{
    /// <summary>Whether the simulator catches the bugs is the job of <c>scripts/simulate --planted</c>.</summary>
    [Fact]
    public void Every_planted_bug_matches_a_location_in_the_sources() =>
        Assert.True(PlantedRuns.CheckSites().Count >= 25, "bugs of all kinds are planted");

    [Fact]
    public void Each_area_has_a_bug_with_a_noted_seed_and_most_bugs_have_none()
    {
        var bugs = PlantedRuns.ReadAll();
        var areas = bugs.Select(bug => bug.Area).Distinct(StringComparer.Ordinal).ToArray();
        var noted = bugs.Where(bug => bug.Seed is not null).Select(bug => bug.Area).ToArray();

        Assert.Empty(areas.Except(noted, StringComparer.Ordinal));
        Assert.InRange(noted.Length, areas.Length, areas.Length + 10);
    }

    [Fact]
    public void The_cache_returns_the_last_seed_of_a_bug_and_ignores_a_damaged_file()
    {
        var directory = Directory.CreateTempSubdirectory();
        try
        {
            var seeds = Path.Combine(directory.FullName, "seeds");
            Assert.Null(new SeedCache(seeds).Find("some-bug"));

            new SeedCache(seeds).Save("some-bug", 1700);
            new SeedCache(seeds).Save("some-bug", 17);
            File.WriteAllText(Path.Combine(seeds, "other-bug"), "");

            Assert.Equal(17, new SeedCache(seeds).Find("some-bug"));
            Assert.Null(new SeedCache(seeds).Find("other-bug"));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("a rule")]
    [InlineData(null)]
    public void The_result_line_of_a_planted_bug_round_trips(string? broken)
    {
        var result = new SeedResult(
            17, broken, broken, [], 0, new RunCounts { SimulatedTime = TimeSpan.FromSeconds(12.34) }, new SituationCounts(), 0, 0);

        Assert.True(BugActivator.TryRead(BugActivator.Line("some-bug", result), out var name, out var seed, out var time, out var rule));

        Assert.Equal(("some-bug", 17, TimeSpan.FromSeconds(12.3), broken), (name, seed, time, rule));
        Assert.False(BugActivator.TryRead("something else", out _, out _, out _, out _));

        Assert.True(BugActivator.TryReadBeginLine(BugActivator.BeginLine("some-bug"), out name));
        Assert.Equal("some-bug", name);
        Assert.False(BugActivator.TryReadBeginLine(BugActivator.Line("some-bug", result), out _));
    }
}
