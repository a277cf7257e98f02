using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Reports;
using Keva.Benchmarks.Soak;
using Keva.Tests;

namespace Keva.Cluster.Tests.Benchmarks;

/// <summary>The judgement of a soak, on invented samples of 30 minutes.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class SoakTests
{
    [Fact]
    public void Memory_may_grow_in_the_first_third() =>
        Assert.Equal(new Trend(300, 300, LevelsOff: true), Judge(Resource.Memory, minute => Math.Min(300, 30 * minute)));

    [Fact]
    public void A_sawtooth_with_a_late_peak_levels_off() =>
        Assert.True(Judge(Resource.Memory, minute => minute > 29 ? 2000 : 200 + (minute % 2 * 50)).LevelsOff);

    [Fact]
    public void A_leak_under_a_sawtooth_does_not_level_off() =>
        Assert.False(Judge(Resource.Memory, minute => 200 + (minute % 2 * 50) + (4 * minute)).LevelsOff);

    [Fact]
    public void One_leaked_file_for_each_kill_does_not_level_off() =>
        Assert.False(Judge(Resource.OpenFiles, minute => 500 + Math.Floor(minute)).LevelsOff);

    [Fact]
    public void A_few_more_connections_are_noise() => Assert.True(Judge(Resource.OpenFiles, minute => minute < 20 ? 50 : 55).LevelsOff);

    [Fact]
    public void Connections_that_always_close_again_are_no_leak() =>
        Assert.True(Judge(Resource.OpenFiles, minute => minute % 3 < 1 ? 78 : 80 + minute).LevelsOff);

    [Fact]
    public void Two_samples_prove_nothing() => Assert.False(Resource.Memory.Judge([100, 100]).LevelsOff);

    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(1, 0, true)]
    [InlineData(0, 1, true)]
    public void A_soak_fails_with_a_growing_resource_or_an_error(int growing, int errors, bool fails)
    {
        var figures = new FigureSet();
        figures.Add(SoakScenario.Name, "keva", Metric.Growing, growing);
        figures.Add(SoakScenario.Name, "keva", Metric.Errors, errors);

        Assert.Equal(fails, Budgets.EvaluateSoak(figures).Any(result => result.Verdict == Verdict.Fail));
    }

    private static Trend Judge(Resource resource, Func<double, double> valueAtMinute) =>
        resource.Judge([.. Enumerable.Range(0, 360).Select(sample => valueAtMinute(sample / 12.0))]);
}
