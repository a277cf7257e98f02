using Keva.Api;

namespace Keva.Node.Health;

/// <summary>
/// The health of all Raft groups of a cluster. Every answer to "how many failures does the cluster survive?" and "which node may stop?"
/// comes from here, so that status, dashboard, warnings and metrics agree.
/// </summary>
/// <param name="Main">The main Raft group (group 0), which has all members of the cluster.</param>
/// <param name="Spaces">The other groups.</param>
internal sealed record OverallHealth(ClusterHealth Main, SpaceSummary Spaces)
{
    /// <summary>How many more failures every group survives; negative if a group accepts no writes, and zero if that is unknown.</summary>
    public int Spare => Spaces.Count == 0 ? Main.Spare : Math.Min(Main.Spare, Spaces.Spare);

    /// <summary>The members that no group needs. Any one of them may stop, but not necessarily several.</summary>
    public IEnumerable<MemberHealth> MayStop => Main.MayStop.Where(member => !Spaces.Needed.Contains(member.Name, StringComparer.Ordinal));
}
