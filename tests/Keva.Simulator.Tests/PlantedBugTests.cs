using Keva.Simulator.PlantedBugs;
using Keva.Simulator.Runs;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using Xunit.Abstractions;

namespace Keva.Simulator.Tests;

public sealed class PlantedBugTests(ITestOutputHelper output)
{
    // Enough to catch most bugs whose recorded seeds no longer work. More seeds would take hours if many bugs are affected.
    private const int Seeds = 40;

    [Fact]
    public void Every_planted_bug_is_caught()
    {
        var catches = PlantedRuns.Run(only: null, quick: true, Seeds, Environment.ProcessorCount, _ => { });
        foreach (var line in PlantedReport.Table(catches).Concat(PlantedReport.StaleSeeds(catches)))
        {
            output.WriteLine(line);
        }

        Assert.True(catches.Count >= 25, "bugs of all kinds are planted");
        Assert.True(
            catches.All(caught => caught.Rule is not null),
            $"not caught by {Seeds} seeds: "
            + $"{string.Join(", ", catches.Where(caught => caught.Rule is null).Select(caught => caught.Bug.Name))}. "
            + "Look for other seeds with scripts/simulate --planted --quick --note.");
    }

    [Theory]
    [InlineData("a rule")]
    [InlineData(null)]
    public void What_the_program_of_the_copy_says_of_a_bug_is_understood(string? broken)
    {
        var result = new SeedResult(
            17, broken, broken, [], 0, new RunCounts { SimulatedTime = TimeSpan.FromSeconds(12.34) }, new SituationCounts(), 0, 0);

        Assert.True(Awakening.TryRead(Awakening.Line("some-bug", result), out var name, out var seed, out var time, out var rule));

        Assert.Equal(("some-bug", 17, TimeSpan.FromSeconds(12.3), broken), (name, seed, time, rule));
        Assert.False(Awakening.TryRead("something else", out _, out _, out _, out _));

        Assert.True(Awakening.TryReadBeginning(Awakening.Beginning("some-bug"), out name));
        Assert.Equal("some-bug", name);
        Assert.False(Awakening.TryReadBeginning(Awakening.Line("some-bug", result), out _));
    }
}
