using Keva.Tests;

namespace Keva.Cluster.Tests.Released;

/// <summary>What counts as a broken promise.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class ReleasesTests
{
    private static readonly string[] Released = ["keva get", "keva get --stale", "keva get --stale-for", "keva get needs <key>"];

    [Fact]
    public void The_compatibility_check_allows_additions_and_dropped_requirements() => Assert.Empty(
        Broken("", "keva get", "keva get --stale", "keva get --stale-for", "keva get --fast", "keva watch", "keva watch needs <key>"));

    [Fact]
    public void The_compatibility_check_reports_removals_and_new_requirements() => Assert.Equal(
        ["gone: keva get --stale", "new:  keva get needs --force"],
        Broken("", "keva get", "keva get --Stale", "keva get --stale-for", "keva get needs <key>", "keva get needs --force"));

    [Fact]
    public void An_upgrade_step_allows_exactly_the_lines_that_it_declares()
    {
        const string Steps = """
            ### Upgrade steps

            1. Replace `--stale` with `--force`.
               <!-- differs: keva get --stale -->
               <!-- differs: keva get needs --force -->
            """;

        Assert.Equal(["gone: keva get --stale-for"], Broken(Steps, "keva get", "keva get needs --force"));
    }

    [Fact]
    public void Three_dots_stand_for_the_rest_of_a_line() =>
        Assert.Equal(["gone: keva get"], Broken("### Upgrade steps\n- Remove the options.\n  <!-- differs: keva get --... -->"));

    [Fact]
    public void The_upgrade_steps_of_the_release_itself_allow_nothing() =>
        Assert.Contains("gone: keva get", Broken("## 1.0.0\n### Upgrade steps\n- Use `read`.\n  <!-- differs: keva get -->"));

    [Theory]
    [InlineData("### Upgrade steps\n  <!-- differs: keva get -->")]
    [InlineData("### Upgrade steps\n- Use `read`.\n<!-- differs: keva get -->")]
    [InlineData("### Upgrade steps\n- Use `read`. <!-- differs: keva get -->")]
    [InlineData("### What you gain\n- Reads are faster.\n  <!-- differs: keva get -->")]
    public void A_difference_outside_of_an_upgrade_step_is_refused(string text) => Assert.Throws<FormatException>(() => Broken(text));

    private static IReadOnlyList<string> Broken(string unreleased, params string[] today) => Releases.Broken(
        Released, today.ToHashSet(StringComparer.Ordinal), new Changelog(["## 2.0.0", .. unreleased.Split('\n'), "## 1.0.0"], "1.0.0"));
}
