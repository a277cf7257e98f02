namespace Keva.Cluster.Tests.Released;

/// <summary>What counts as a broken promise.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class ReleasesTests
{
    private static readonly string[] Released = ["keva get", "keva get --stale", "keva get needs <key>"];

    [Fact]
    public void New_things_may_come_and_needs_may_go() =>
        Assert.Empty(Releases.Broken(
            Released, new HashSet<string> { "keva get", "keva get --stale", "keva get --fast", "keva watch", "keva watch needs <key>" }));

    [Fact]
    public void What_is_gone_or_has_changed_and_what_is_newly_needed_is_said() =>
        Assert.Equal(
            ["gone: keva get --stale", "new:  keva get needs --force"],
            Releases.Broken(
                Released, new HashSet<string> { "keva get", "keva get --Stale", "keva get needs <key>", "keva get needs --force" }));
}
