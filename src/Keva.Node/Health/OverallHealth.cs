using Keva.Api;
using Keva.Raft.Messages;

namespace Keva.Node.Health;

/// <summary>
/// The health of all Raft groups of a cluster. Every answer to "how many failures does the cluster survive?" and "which node may stop?"
/// comes from here, so that status, dashboard, warnings and metrics agree.
/// </summary>
/// <param name="Main">The main Raft group (group 0), which has all members of the cluster.</param>
/// <param name="Spaces">The other groups.</param>
internal sealed record OverallHealth(ClusterHealth Main, SpaceSummary Spaces)
{
    /// <summary>A node knows the detours in which it takes part. <c>keva cluster status</c> knows all.</summary>
    public IReadOnlyList<Detour> Detours { get; init; } = [];

    /// <summary>
    /// For <c>keva cluster status</c>: the members that the leader does not let stop. The command knows what each member says about
    /// itself, but only the leader knows the stopping members, and both sets of voters during a change.
    /// </summary>
    public IReadOnlyList<string> KeptByLeader { get; init; } = [];

    public string[] Relays => [.. Detours.Select(detour => detour.Relay).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    /// <summary>How many more failures every group survives; negative if a group accepts no writes, and zero if that is unknown.</summary>
    public int Spare => Spaces.Count == 0 ? MainSpare : Math.Min(MainSpare, Spaces.Spare);

    /// <summary>The members that no group needs. Any one of them may stop, but not necessarily several.</summary>
    public IEnumerable<MemberHealth> MayStop => Main.MayStop.ExceptBy(Needed, member => member.Name, StringComparer.Ordinal);

    /// <summary>The running nodes that must not stop, because a Raft group would then accept no writes. Ordered by name.</summary>
    public string[] Needed =>
    [
        .. Main.Members.Where(member => ClusterHealth.MayHelp(member.Standing) && !Main.CanSpare(member)).Select(member => member.Name)
            .Union([.. Spaces.Needed, .. Relays, .. KeptByLeader], StringComparer.Ordinal)
            .Order(StringComparer.Ordinal),
    ];

    // A relayed link works now, but it fails with its relay.
    private int MainSpare => Detours.Count == 0 || Main.Spare <= 0
        ? Main.Spare
        : Math.Max(0, new ClusterHealth(Main.Members, [.. Main.BrokenLinks, .. RelayedLinks], Main.HasLeader).Spare);

    private IEnumerable<BrokenLink> RelayedLinks => Detours
        .Select(detour => Main.Members.Where(member => member.Name == detour.One || member.Name == detour.Other).ToArray())
        .Where(ends => ends.Length == 2)
        .Select(ends => BrokenLink.Between(ends[0].Id, ends[1].Id));
}
