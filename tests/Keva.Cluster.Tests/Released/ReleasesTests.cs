namespace Keva.Cluster.Tests.Released;

/// <summary>What counts as a broken promise.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class ReleasesTests
{
    private static readonly string[] Released = ["keva get", "keva get --stale", "keva get needs <key>"];

    [Fact]
    public void The_compatibility_check_allows_additions_and_dropped_requirements() =>
        Assert.Empty(Releases.Broken(
            Released, new HashSet<string> { "keva get", "keva get --stale", "keva get --fast", "keva watch", "keva watch needs <key>" }));

    [Fact]
    public void The_compatibility_check_reports_removals_and_new_requirements() =>
        Assert.Equal(
            ["gone: keva get --stale", "new:  keva get needs --force"],
            Releases.Broken(
                Released, new HashSet<string> { "keva get", "keva get --Stale", "keva get needs <key>", "keva get needs --force" }));
}
